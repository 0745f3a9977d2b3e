# Turns Surefire's XML reports into one line per test. The fields are separated by tabs:
# module, outcome (passed, failed or skipped), class, method, seconds, first line of the message, report file.

function attribute(name, text) {
  if (!match($0, " " name "=\"[^\"]*\"")) return ""
  text = substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 4)
  sub(/&#1[03];.*/, "", text)
  gsub(/&quot;/, "\"", text); gsub(/&apos;/, "'", text); gsub(/&lt;/, "<", text); gsub(/&gt;/, ">", text)
  gsub(/&#9;|\t/, " ", text); gsub(/&amp;/, "\\&", text)
  return text
}

function finish() {
  # Like the tests with the tag long, the cases that only --long enables are not counted.
  if (outcome != "" && !(outcome == "skipped" && message ~ /tidemark\.long/)) print module, outcome, class, method, seconds, substr(message, 1, 300), file
  outcome = ""
}

BEGIN { OFS = "\t" }
FNR == 1 { finish(); quoted = 0; suite = "" }
!quoted && /^ *<testsuite / { suite = attribute("name") }

# Stack traces and the output of tests are quoted, and can contain anything.
!quoted && /^ *<testcase / {
  finish()
  outcome = "passed"; message = ""; file = FILENAME
  class = attribute("classname"); method = attribute("name"); seconds = attribute("time")
  gsub(/,/, "", seconds)
  # ArchUnit leaves out the package.
  if (class !~ /\./ && suite != "") class = suite
}
!quoted && /^ *<(failure|error)[ >\/]/ {
  outcome = "failed"
  message = attribute("message")
  if (message == "") message = attribute("type")
}
!quoted && /^ *<skipped[ >\/]/ {
  outcome = "skipped"
  message = attribute("message")
  # An assumption's reason is only in the first line of its stack trace.
  if (message == "" && sub(/.*<!\[CDATA\[[^ ]*: /, "<![CDATA[")) message = substr($0, 10)
  sub(/^Assumption failed: /, "", message)
}
/<!\[CDATA\[/ { quoted = 1 }
/\]\]><\/[a-zA-Z-]+>\r?$/ { quoted = 0 }

END { finish() }
