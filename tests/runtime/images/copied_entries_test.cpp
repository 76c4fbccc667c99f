#include "runtime/containers/files/copied_entries.h"

#include <gmock/gmock.h>

#include <string>
#include <string_view>

#include "runtime/images/archive/tar_reader.h"
#include "tests/runtime/images/tar_maker.h"

namespace skein::images {
namespace {

ByteSource source_of_text(std::string_view& rest) {
  return [&rest](char* into, std::size_t size_max) -> Result<std::size_t> {
    const std::size_t count = rest.copy(into, size_max);
    rest.remove_prefix(count);
    return count;
  };
}

// The names that the receiver sees, or the refusal.
std::string passed_names(const std::string& asked, TarMaker& sent) {
  const std::string bytes = sent.bytes();
  std::string_view rest = bytes;
  std::string passed, names;
  const auto sink = [&passed](std::string_view part) { return !passed.append(part).empty(); };
  if (const Result<void> done = pass_copied_archive(asked, source_of_text(rest), sink); !done)
    return done.refusal().text;
  rest = passed;
  TarReader reader{source_of_text(rest)};
  for (auto entry = reader.next(); entry && *entry != nullptr; entry = reader.next()) names += entry_path(*entry) + " ";
  return names;
}

TEST(CopiedEntries, WhatWasAskedForPasses) {
  EXPECT_EQ(
      passed_names("/var/log",
                   TarMaker{}.folder("log").file("log/a", "1").symlink("log/b", "/x").hard_link("log/c", "log/a")),
      "log/ log/a log/b log/c ");
  EXPECT_EQ(passed_names("/var/log/.", TarMaker{}.folder(".").file("./.profile", "1")), "./ ./.profile ");
}

TEST(CopiedEntries, NothingElseDoes) {
  const auto refused = testing::HasSubstr("not asked for");
  for (const char* name : {".profile", "/etc/passwd", "log/../.profile", "log2", "./logs/a", "."})
    EXPECT_THAT(passed_names("/var/log", TarMaker{}.folder("log").file(name, "1")), refused) << name;
  EXPECT_THAT(passed_names("log", TarMaker{}.folder("log").hard_link("log/a", ".ssh/id")), refused);
  EXPECT_THAT(passed_names("log", TarMaker{}.symlink("log", "/root").file("log/.profile", "1")), refused);
  EXPECT_THAT(passed_names("log", TarMaker{}.symlink("log", "/root/.profile").file("log", "1")), refused);
  EXPECT_THAT(passed_names("log", TarMaker{}.symlink("log/a", "/").hard_link("log/b", "log/a").file("log/b/c", "")),
              refused);
  EXPECT_THAT(passed_names("log/.", TarMaker{}.symlink(".", "/root")), refused);
}

}  // namespace
}  // namespace skein::images
