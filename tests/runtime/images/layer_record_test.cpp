// Layers come out again exactly as they went in: save, load, and images made from others.
#include "runtime/images/store/layer_record.h"

#include "runtime/images/digest.h"
#include "tests/runtime/images/store_fixture.h"

namespace skein::images {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class LayerRecordTest : public StoreTest {
 protected:
  void load(const std::string& archive) {
    const auto loaded = store->load(bytes_source(archive), [](const nlohmann::json&) {});
    ASSERT_TRUE(loaded) << loaded.refusal().text;
  }
  std::string saved(const std::vector<std::string>& names) {
    std::string out;
    const auto done = store->save(names, [&](std::string_view bytes) {
      out += bytes;
      return true;
    });
    EXPECT_TRUE(done) << done.refusal().text;
    return out;
  }
  // The layer's archive is in the saved one, byte by byte.
  void expect_exact(const std::string& plain) {
    const LayerBytes layer = layer_of(plain);
    load(docker_archive({layer}, {"x:1"}));
    const std::string out = saved({"x:1"});
    EXPECT_NE(out.find(plain), std::string::npos);
    EXPECT_NE(out.find("blobs/sha256/" + hex_of(layer.diff_id)), std::string::npos);
  }
};

TEST_F(LayerRecordTest, ForNamesLinksAndPadding) {
  TarMaker tar;
  tar.folder("d").file("d/a", std::string(1000, 'a')).file(std::string(150, 'n') + "/" + std::string(160, 'm'), "long");
  tar.file("d/\xC3\xA4", "umlaut").hard_link("d/b", "d/a").symlink("l", "d/a").file("empty", "").file("d/.wh.gone", "");
  expect_exact(tar.bytes());
}

TEST_F(LayerRecordTest, ForAFileThatComesTwice) {
  TarMaker tar;
  tar.file("a", "first").file("a", "second");
  expect_exact(tar.bytes());
}

TEST_F(LayerRecordTest, ForAnArchiveInAnArchive) {
  TarMaker inner;
  inner.file("x", "inner content");
  TarMaker tar;
  tar.file("a.tar", inner.bytes()).file("x", "outer content");
  expect_exact(tar.bytes());
}

TEST_F(LayerRecordTest, ForAnArchiveThatEndsInThePaddingOfItsLastFile) {
  const std::string content = std::string(300'000, 'x') + "END";
  const std::string whole = TarMaker{}.file("a", "first").file(std::string(150, 'n'), content).bytes();
  for (const std::size_t padding : {0U, 1U, 28U}) {
    expect_exact(whole.substr(0, whole.find("END") + 3 + padding));
    EXPECT_EQ(content_of(layers("x:1").at(0) + "/" + std::string(150, 'n')), content);
  }
}

TEST_F(LayerRecordTest, AnArchiveThatEndsInAFileOrAHeaderIsRefused) {
  const std::string whole = TarMaker{}.file("a", "first").file("b", "second").bytes();
  const std::size_t content = whole.find("second");
  for (const std::size_t size : {content - 1, content, content + 5}) {
    const auto loaded = StoreTest::load(docker_archive({layer_of(whole.substr(0, size))}, {"x:1"}));
    EXPECT_THAT(refusal_text(loaded), HasSubstr("invalid archive")) << size;
  }
}

TEST_F(LayerRecordTest, ForPaddingBehindTheEnd) {
  TarMaker tar;
  tar.file("a", "x");
  expect_exact(tar.bytes() + std::string(20 * 512, '\0'));
}

TEST_F(LayerRecordTest, SavedImagesLoadInAnEmptyStore) {
  TarMaker below, above;
  below.file("a", "1");
  above.file("b", "2");
  load(docker_archive({layer_of(below.bytes()), layer_of(above.bytes())}, {"x:1", "x:2"}));
  const std::string id = store->find("x:1")->id, archive = saved({"x"});
  ASSERT_TRUE(store->remove(id, true, {}));
  load(archive);
  EXPECT_EQ(store->find("x:1")->id, id);
  EXPECT_THAT(store->find(id)->tags, ElementsAre("x:1", "x:2"));
}

TEST_F(LayerRecordTest, AnImageThatIsRemovedWhileItIsSavedIsSavedWhole) {
  TarMaker below, above;
  below.file("a", "1");
  above.file("b", "2");
  load(docker_archive({layer_of(below.bytes()), layer_of(above.bytes())}, {"x:1"}));
  const std::string id = store->find("x:1")->id;
  std::string archive;
  ASSERT_TRUE(store->save({"x:1"}, [&](std::string_view bytes) {
    if (archive.empty()) {
      EXPECT_TRUE(store->remove(id, true, {}));
    }
    archive += bytes;
    return true;
  }));
  EXPECT_TRUE(store->layers_here().empty());
  load(archive);
  EXPECT_EQ(store->find("x:1")->id, id);
}

TEST_F(LayerRecordTest, AnotherNodeIsSentOnlyTheLayersThatItHasNot) {
  TarMaker below, above;
  below.file("a", "content of the lower layer");
  above.file("b", "content of the upper layer");
  const LayerBytes lower = layer_of(below.bytes()), upper = layer_of(above.bytes());
  load(docker_archive({lower}, {"base:1"}));
  const std::vector<std::string> there = store->layers_here();
  EXPECT_THAT(there, ElementsAre(lower.diff_id));
  load(docker_archive({lower, upper}, {"x:1"}));
  const std::string id = store->find("x:1")->id;
  std::string sent;
  ASSERT_TRUE(store->send("x:1", {there.begin(), there.end()}, [&](std::string_view bytes) {
    sent += bytes;
    return true;
  }));
  EXPECT_THAT(sent, Not(HasSubstr("content of the lower layer")));
  ASSERT_TRUE(store->remove(id, true, {}));
  ASSERT_TRUE(store->load_as("other:1", id, bytes_source(sent), ImageSender::manager));
  EXPECT_EQ(store->find("other:1")->id, id);
  EXPECT_EQ(content_of(layers("other:1")[1] + "/b"), "content of the upper layer");
}

TEST_F(LayerRecordTest, AChangedLayerIsNotSavedAsItWas) {
  TarMaker tar;
  tar.file("a", "content");
  const LayerBytes layer = layer_of(tar.bytes());
  load(docker_archive({layer}, {"x:1"}));
  std::ofstream{root() + "/layers/" + hex_of(layer.diff_id) + "/a"} << "changed";
  const auto done = store->save({"x:1"}, [](std::string_view) { return true; });
  EXPECT_THAT(refusal_text(done), HasSubstr("is damaged"));
}

// As releases before there were records have stored it.
TEST_F(LayerRecordTest, ALayerWithoutARecordGetsOneFromTheNextLoad) {
  TarMaker tar;
  tar.file("a", "content");
  const LayerBytes layer = layer_of(tar.bytes());
  const std::string archive = docker_archive({layer}, {"x:1"});
  load(archive);
  std::filesystem::remove(root() + "/layers/" + hex_of(layer.diff_id) + ".record");
  EXPECT_THAT(refusal_text(store->save({"x:1"}, [](std::string_view) { return true; })),
              HasSubstr("load or build the image again"));
  load(archive);
  EXPECT_FALSE(saved({"x:1"}).empty());
}

TEST_F(LayerRecordTest, AnImageIsMadeFromAnother) {
  TarMaker below, change;
  below.file("a", "1").file("b", "2");
  change.file(".wh.a", "").file("c", "3");
  load(docker_archive({layer_of(below.bytes())}, {"base:1"}));
  DerivedImage wanted;
  wanted.base = store->find("base:1")->id;
  wanted.layer = bytes_source(change.bytes());
  wanted.config_json = R"({"Cmd":["x"]})";
  wanted.created_by = "a step";
  wanted.names = {"made"};
  const auto id = store->derive(wanted);
  ASSERT_TRUE(id) << id.refusal().text;
  const Image image = *store->find("made:latest");
  EXPECT_EQ(image.id, *id);
  EXPECT_EQ(image.parent, wanted.base);
  EXPECT_EQ(image.diff_ids.size(), 2U);
  EXPECT_THAT(image.config.cmd, ElementsAre("x"));
  EXPECT_EQ((*store->history("made"))[0]["CreatedBy"], "a step");
}

// As a build step gives them: the container is removed afterwards, and so is the second name of the file.
TEST_F(LayerRecordTest, FilesThatNobodyChangesAreLinkedIntoTheLayer) {
  const std::string files = root() + "/changed";
  std::filesystem::create_directories(files);
  std::ofstream{files + "/a"} << "content";
  TarMaker change;
  change.file("a", "content");
  DerivedImage wanted;
  wanted.layer = bytes_source(change.bytes());
  wanted.layer_files = files;
  wanted.config_json = "{}";
  wanted.names = {"made"};
  ASSERT_TRUE(store->derive(wanted));
  const std::string stored = layers("made")[0] + "/a";
  EXPECT_TRUE(std::filesystem::equivalent(files + "/a", stored));
  std::filesystem::remove_all(files);
  EXPECT_EQ(content_of(stored), "content");
  EXPECT_FALSE(saved({"made"}).empty());
}

// Steps of a build that lead to an image go with it; what others are built on stays.
TEST_F(LayerRecordTest, StepsGoWithTheirImage) {
  TarMaker below;
  below.file("a", "1");
  load(docker_archive({layer_of(below.bytes())}, {"base:1"}));
  DerivedImage step;
  step.base = store->find("base:1")->id;
  step.config_json = "{}";
  const std::string first = *store->derive(step);
  step.base = first;
  step.names = {"top"};
  ASSERT_TRUE(store->derive(step));
  EXPECT_TRUE(store->find(first)->intermediate);
  EXPECT_THAT(refusal_text(store->remove(first, true, {})), HasSubstr("image has dependent child images"));
  ASSERT_TRUE(store->remove("top", false, {}));
  EXPECT_FALSE(store->find(first));
  EXPECT_TRUE(store->find("base:1"));
}

}  // namespace
}  // namespace skein::images
