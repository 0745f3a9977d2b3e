<#-- The template of THIRD-PARTY.txt. LicensesIT reads the rows. -->
The included libraries of other projects, with the licenses that their POMs declare. NOTICE says where the texts are.

<#list dependencyMap as entry>
<#assign library = entry.getKey()>
${library.groupId}:${library.artifactId}:${library.version} | ${entry.getValue()?join("; ")} | ${library.url!"-"}
</#list>
