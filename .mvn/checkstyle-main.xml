<?xml version="1.0"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!-- Size and documentation limits of main code. There is no suppression file, and none is wanted. -->
<module name="Checker">
  <property name="severity" value="error"/>
  <module name="BeforeExecutionExclusionFileFilter">
    <property name="fileNamePattern" value="module-info\.java$"/>
  </module>
  <module name="LineLength"><property name="max" value="120"/></module>
  <module name="JavadocPackage"/>
  <module name="TreeWalker">
    <!-- Counts statements and declarations, so comments do not count towards the limit. -->
    <module name="JavaNCSS">
      <property name="fileMaximum" value="400"/>
      <property name="classMaximum" value="400"/>
      <property name="recordMaximum" value="400"/>
      <property name="methodMaximum" value="70"/>
    </module>
    <module name="MethodLength"><property name="max" value="70"/></module>
    <module name="ParameterNumber"><property name="max" value="6"/></module>
    <!-- A constructor that only connects parts, so that each statement is an assignment, may take any number. -->
    <module name="SuppressionXpathSingleFilter">
      <property name="checks" value="ParameterNumber"/>
      <property name="query" value="//CTOR_DEF[not(SLIST/*[not(self::EXPR/ASSIGN or self::SEMI or self::RCURLY)])]/IDENT"/>
    </module>
    <!-- These classes keep their released constructors. -->
    <module name="SuppressionXpathSingleFilter">
      <property name="checks" value="ParameterNumber"/>
      <property name="query" value="//CTOR_DEF/IDENT[@text='LogConfig' or @text='RemoteConfig' or @text='RemoteSummary' or @text='LogStoreConfig' or @text='BrokerConfig' or @text='ProducerConfig' or @text='ConsumerConfig' or @text='PartitionDescription' or @text='BrokerRegistration' or @text='MachineStatus']"/>
    </module>
    <module name="MissingJavadocType"><property name="scope" value="package"/></module>
    <module name="MissingJavadocMethod"><property name="scope" value="public"/></module>
    <!-- Methods need javadoc only in the API packages. -->
    <module name="SuppressionXpathSingleFilter">
      <property name="checks" value="MissingJavadocMethod"/>
      <property name="files" value="^(?!.*[/\\]tidemark[/\\](log|log.io|broker|client|coordination(.\w+)?)[/\\]\w+\.java$)"/>
    </module>
  </module>
</module>
