@echo off
rem Runs the Tidemark command line from the jars in ..\lib.
rem
rem TIDEMARK_OPTS  JVM options, such as -Xmx1g
rem JAVA_HOME      the Java to use; default: java on the PATH
rem
rem Nothing is expanded inside parentheses, where a path or an argument with a parenthesis would end the block.
setlocal EnableExtensions DisableDelayedExpansion
rem A variable of this name would hide the exit code.
set "ERRORLEVEL="

set "TIDEMARK_LIB=%~dp0..\lib"
if not exist "%TIDEMARK_LIB%\tidemark-tools-*.jar" goto noJars

set "TIDEMARK_JAVA=java.exe"
if not defined JAVA_HOME goto findVersion
set "TIDEMARK_JAVA=%JAVA_HOME:"=%\bin\java.exe"

:findVersion
rem Java 17 is the first to accept the first option, and Java 23 the second.
set "TIDEMARK_FLAGS=--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow"
"%TIDEMARK_JAVA%" %TIDEMARK_FLAGS% -version <nul >nul 2>nul
if "%ERRORLEVEL%"=="0" goto run
set "TIDEMARK_FLAGS=--enable-native-access=ALL-UNNAMED"
"%TIDEMARK_JAVA%" %TIDEMARK_FLAGS% -version <nul >nul 2>nul
if not "%ERRORLEVEL%"=="0" goto noJava

:run
rem The compiler's options are for a JVM that knows them, and for a user who has set none of that kind.
set TIDEMARK_COMPILER="@%~dp0compiler.options"
"%TIDEMARK_JAVA%" %TIDEMARK_COMPILER% -version <nul >nul 2>nul
if not "%ERRORLEVEL%"=="0" set "TIDEMARK_COMPILER="
setlocal EnableDelayedExpansion
set "TIDEMARK_OWN=- !TIDEMARK_OPTS! !JDK_JAVA_OPTIONS! !JAVA_TOOL_OPTIONS!"
set "TIDEMARK_REST=!TIDEMARK_OWN:Tier=!"
set "TIDEMARK_REST=!TIDEMARK_REST:CompileThreshold=!"
set "TIDEMARK_REST=!TIDEMARK_REST:CompilationMode=!"
if "!TIDEMARK_OWN!"=="!TIDEMARK_REST!" (endlocal) else (endlocal & set "TIDEMARK_COMPILER=")
"%TIDEMARK_JAVA%" --add-exports java.base/jdk.internal.misc=ALL-UNNAMED %TIDEMARK_FLAGS% %TIDEMARK_COMPILER% %TIDEMARK_OPTS% -cp "%TIDEMARK_LIB%\*" io.tidemark.tools.Tidemark %*
exit /b %ERRORLEVEL%

:noJars
echo tidemark: the jars are missing: directory="%TIDEMARK_LIB%"; keep this script in the unpacked archive 1>&2
exit /b 1

:noJava
echo tidemark: Java 17 or newer is required: java="%TIDEMARK_JAVA%"; install it or set JAVA_HOME 1>&2
exit /b 1
