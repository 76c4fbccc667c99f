// Passwords in the messages of failed tasks and refused commands.
#include "events/domain/logged_text.h"

#include <gtest/gtest.h>

namespace skein {
namespace {

TEST(LoggedText, LosesWhatUsuallyIsAPassword) {
  EXPECT_EQ(without_passwords("mount //u:p@ss@host/x: no route"), "mount //u:***@host/x: no route");
  EXPECT_EQ(without_passwords("data: user=u,PASSWORD=one,pass=two,ro"), "data: user=u,PASSWORD=***,pass=***,ro");
  EXPECT_EQ(without_passwords(R"(exec: "mysql -pone": executable file not found in $PATH)"),
            R"(exec: "mysql ***": executable file not found in $PATH)");
  EXPECT_EQ(without_passwords(R"(exec: "/bin/mysql -pone": stat /bin/mysql -pone: no such file or directory)"),
            R"(exec: "/bin/mysql ***: no such file or directory)");
}

TEST(LoggedText, KeepsOtherMessages) {
  for (const char* text : {"", R"(exec: "nothing": executable file not found in $PATH)", "password=", "exec: \"",
                           R"(Get "https://localhost:5000/v2/app/manifests/a@sha256:01": refused)", "//"})
    EXPECT_EQ(without_passwords(text), text);
}

}  // namespace
}  // namespace skein
