// CSV stays one line a row, and no cell is a formula, whichever separator a spreadsheet uses.
#include "tools/skein/format/csv_line.h"

#include <gtest/gtest.h>

namespace skein::cli {
namespace {

TEST(CsvLine, QuotesEveryFieldAndEscapesLineBreaks) {
  EXPECT_EQ(csv_line({"", "a,b", "say \"x\"", "one\r\ntwo", "\xff"}).text(),
            "\"\",\"a,b\",\"say \"\"x\"\"\",\"one\\r\\ntwo\",\"\\xff\"\r\n");
}

TEST(CsvLine, FormulasBecomeText) {
  for (const std::string formula : {"=1+1", "+1", "-1", "@SUM(A1)", "  =1", "\uff1d1"})
    EXPECT_EQ(csv_line({formula}).text(), "\"'" + formula + "\"\r\n");
  EXPECT_EQ(csv_line({"\t=1", "a;=1", "a;\"=1", "a=1; b"}).text(), "\"\\t=1\",\"a;'=1\",\"a;'\"\"=1\",\"a=1; b\"\r\n");
}

}  // namespace
}  // namespace skein::cli
