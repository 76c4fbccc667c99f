// The test program, and the process that it starts to read a log (runtime/proof/log_check.h).
#include <gtest/gtest.h>

#include <string_view>

#include "runtime/proof/log_check.h"

int main(int argc, char** argv) {
  if (argc > 1 && std::string_view{argv[1]} == skein::kCheckLogWord)
    return skein::run_log_check({argv + 2, argv + argc});
  testing::InitGoogleTest(&argc, argv);
  return RUN_ALL_TESTS();
}
