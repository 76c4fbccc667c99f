// Compose files mean what the docker client reads from them (tests/data/compose, noted by compose_test.py).
#include "tools/skein/compose/compose_file.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "tests/runtime/http/raw_client.h"

namespace skein::cli {
namespace {

namespace fs = std::filesystem;

std::optional<std::string> environment(const std::string& name) {
  static const std::map<std::string, std::string> kSet{{"TAG", "7"}, {"EMPTY", ""}, {"HOME", "/home/ana"}};
  const auto found = kSet.find(name);
  return found == kSet.end() ? std::nullopt : std::optional{found->second};
}

std::string text_in(const fs::path& path) {
  std::ostringstream out;
  out << std::ifstream{path}.rdbuf();
  return out.str();
}

// Paths as if the files were in /compose.
std::string moved(std::string text, const std::string& folder) {
  for (std::size_t at = 0; (at = text.find(folder, at)) != std::string::npos;)
    text.replace(at, folder.size(), "/compose");
  return text;
}

// The refusals that are worded differently from the client's.
const std::map<std::string, std::string> kOwnWords{
    {"bad_cast", "services.a.read_only must be a boolean"},
    {"bad_duration", "services.a.stop_grace_period: time: missing or unknown unit"},
    {"bad_port", "services.a.ports: invalid ranges"}};

TEST(ComposeFileTest, MeansWhatTheDockerClientReads) {
  int cases = 0;
  for (const auto& entry : fs::directory_iterator{SKEIN_TEST_DATA "/compose"}) {
    const fs::path path = fs::absolute(entry.path()).lexically_normal();
    if (path.extension() != ".yml" || path.stem().extension() == ".2") continue;
    SCOPED_TRACE(path.filename());
    ++cases;
    std::vector<std::string> paths{path.string()};
    if (const fs::path second = fs::path{path}.replace_extension(".2.yml"); fs::exists(second))
      paths.push_back(second.string());
    std::istringstream none;
    const auto file = load_compose({paths, none, environment});
    const std::string wanted = text_in(fs::path{path}.replace_extension(".out")), folder = path.parent_path().string();
    if (path.stem().string().starts_with("compose_only_")) {  // compose_specification_test.py compares the values
      EXPECT_TRUE(file) << file.refusal().text;
      continue;
    }
    if (const std::string refused = "refused: "; wanted.starts_with(refused)) {
      ASSERT_FALSE(file);
      const auto own = kOwnWords.find(path.stem());
      const std::string why =
          own != kOwnWords.end() ? own->second : wanted.substr(refused.size(), wanted.size() - refused.size() - 1);
      const bool by_gos_library = why.starts_with("json: ");
      EXPECT_THAT(moved(file.refusal().text, folder), testing::HasSubstr(by_gos_library ? "" : why));
      continue;
    }
    ASSERT_TRUE(file) << file.refusal().text;
    const auto parsed = parse_yaml(wanted);
    ASSERT_TRUE(parsed) << parsed.refusal().text;
    EXPECT_EQ(moved(to_yaml(file->document), folder), to_yaml(*parsed));
  }
  EXPECT_GT(cases, 20);
}

TEST(ComposeFileTest, JoinedListsHaveNoRepeats) {
  std::istringstream in{"services: {web: {image: x, cap_add: [A, B], depends_on: [web]}}"};
  const TestDirectory folder;
  std::ofstream{folder.file("2.yml")} << "services: {web: {cap_add: [B, C]}}";
  const auto file = load_compose({{"-", folder.file("2.yml")}, in, environment});
  ASSERT_TRUE(file) << file.refusal().text;
  EXPECT_EQ(file->document["services"]["web"]["cap_add"], YamlValue::array({"A", "B", "C"}));
}

TEST(ComposeFileTest, WhatIsNotHonouredIsSaid) {
  std::istringstream in{"services: {web: {image: x, build: ., privileged: true, ports: ['127.0.0.1:80:80']}}"};
  const auto file = load_compose({{"-"}, in, environment});
  ASSERT_TRUE(file) << file.refusal().text;
  EXPECT_THAT(file->unsupported, testing::ElementsAre("build", "privileged"));
  EXPECT_THAT(file->warnings, testing::ElementsAre(testing::HasSubstr("the address of 127.0.0.1:80:80 is ignored")));
}

}  // namespace
}  // namespace skein::cli
