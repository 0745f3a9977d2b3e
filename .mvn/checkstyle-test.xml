<?xml version="1.0"?>
<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" "https://checkstyle.org/dtds/configuration_1_3.dtd">
<!-- Size limits, seeds and assumptions of test code. -->
<module name="Checker">
  <property name="severity" value="error"/>
  <module name="FileLength"><property name="max" value="800"/></module>
  <module name="LineLength"><property name="max" value="120"/></module>
  <module name="RegexpSingleline">
    <property name="format" value="^(?!.*tidemark\.long).*(new (Splittable)?Random\(\)|ThreadLocalRandom\.current\(|Math\.random\(|(Random\(|([sS]eed|SEED) = ).*(nanoTime|currentTimeMillis)\()"/>
    <property name="message" value="Take the seed from TestSeed, so that a commit always runs the same cases."/>
  </module>
  <module name="TreeWalker">
    <module name="MatchXpath">
      <property name="query" value="//METHOD_CALL[(./IDENT | ./DOT/IDENT)[@text='assumeTrue' or @text='assumeFalse'] and not(./ELIST/COMMA)]"/>
      <message key="matchxpath.match" value="Give a reason, which ./verify prints if it skips the test."/>
    </module>
    <module name="MethodLength"><property name="max" value="70"/></module>
    <module name="ParameterNumber"><property name="max" value="6"/></module>
  </module>
</module>
