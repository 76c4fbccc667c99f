// An archive from another node adds one image under one name, and a worker proves the digest in that name.
#include "runtime/images/digest.h"
#include "tests/runtime/images/scripted_server.h"
#include "tests/runtime/images/store_fixture.h"

namespace skein::images {
namespace {

using nlohmann::json;
using testing::ElementsAre;
using testing::HasSubstr;

class SentImageTest : public StoreTest {
 protected:
  static json described(const char* type, const std::string& bytes) {
    return {{"mediaType", std::string{"application/vnd.oci.image."} + type},
            {"digest", sha256_of(bytes)},
            {"size", bytes.size()}};
  }
  std::string manifest_of(const std::string& its_config) const {
    return json{{"schemaVersion", 2},
                {"config", described("config.v1+json", its_config)},
                {"layers", json::array({described("layer.v1.tar", layer.packed)})}}
        .dump();
  }
  // The image, and a second one, each with a tag. `documents`: by the digest that the sender claims for them.
  std::string archive_with(const std::map<std::string, std::string>& documents) const {
    const auto item = [](const char* file, const char* tag) {
      return json{{"Config", file}, {"RepoTags", json::array({tag})}, {"Layers", json::array({"layer"})}};
    };
    TarMaker tar;
    tar.file("layer", layer.packed).file("config", config).file("other", config + " ");
    tar.file("manifest.json", json::array({item("config", "db:1"), item("other", "other:1")}).dump());
    for (const auto& [digest, bytes] : documents) tar.file("blobs/sha256/" + hex_of(digest), bytes);
    return tar.bytes();
  }
  Result<void> take(const std::string& reference, const std::string& archive, ImageSender sender) {
    return store->load_as(reference, sha256_of(config), bytes_source(archive), sender);
  }
  std::string sent(const std::string& reference) {
    std::string bytes;
    EXPECT_TRUE(store->send(reference, {}, [&](std::string_view more) { return bytes += more, true; }));
    return bytes;
  }

  const LayerBytes layer = layer_of(TarMaker{}.file("f", "1").bytes());
  const std::string config = config_of({layer}).dump();
  const std::string manifest = manifest_of(config);
  const std::string index =
      json{{"schemaVersion", 2}, {"manifests", json::array({described("manifest.v1+json", manifest)})}}.dump();
};

TEST_F(SentImageTest, OtherNamesAndImagesInTheArchiveAreIgnored) {
  ASSERT_TRUE(load(docker_archive({layer_of(TarMaker{}.file("g", "2").bytes())}, {"db:1"})));
  const std::string own = store->find("db:1")->id;
  ASSERT_TRUE(take("app:1", archive_with({}), ImageSender::worker));
  EXPECT_EQ(store->find("db:1")->id, own);
  EXPECT_THAT(store->find("app:1")->tags, ElementsAre("app:1"));
  EXPECT_EQ(store->list().size(), 2U);
}

TEST_F(SentImageTest, AnArchiveOfAnotherImageAddsNothing) {
  const auto taken = store->load_as("app:1", sha256_of("x"), bytes_source(archive_with({})), ImageSender::manager);
  EXPECT_THAT(refusal_text(taken), HasSubstr("contains another image"));
  EXPECT_TRUE(store->list().empty());
}

TEST_F(SentImageTest, AWorkerIsRefusedWithoutProofOfTheDigest) {
  const std::string other = manifest_of(config + " "), digest = sha256_of(other);
  using Documents = std::map<std::string, std::string>;
  for (const Documents& documents : {Documents{}, Documents{{digest, other}}, Documents{{digest, manifest}}})
    EXPECT_THAT(refusal_text(take("app@" + digest, archive_with(documents), ImageSender::worker)),
                HasSubstr("no manifest that proves this digest"));
  const Documents false_below_index{{sha256_of(index), index}, {sha256_of(manifest), manifest + " "}};
  EXPECT_FALSE(take("app@" + sha256_of(index), archive_with(false_below_index), ImageSender::worker));
  EXPECT_TRUE(store->list().empty());
}

TEST_F(SentImageTest, AManagerNeedsNoProof) {
  ASSERT_TRUE(take("app:1@" + sha256_of(index), archive_with({}), ImageSender::manager));
  EXPECT_THAT(store->list().at(0).digests, ElementsAre("app@" + sha256_of(index)));
  EXPECT_TRUE(store->list().at(0).tags.empty());
}

TEST_F(SentImageTest, APulledIndexIsKeptAndProvesItsDigestFromNodeToNode) {
  const ScriptedServer registry{[&](const SeenRequest& request) {
    for (const std::string& bytes : {index, manifest, config, layer.packed})
      if (request.target.ends_with(sha256_of(bytes))) return reply(200, bytes);
    return reply(200, "{}");
  }};
  const std::string reference = registry.host() + "/app@" + sha256_of(index);
  const auto pulled = store->pull({reference, {}, {}}, [](const json&) {});
  ASSERT_TRUE(pulled) << refusal_text(pulled);
  for (int hop = 0; hop < 2; ++hop) {
    open();  // collects what is not needed
    const std::string archive = sent(reference);
    ASSERT_TRUE(store->remove(*pulled, true, nobody_uses));
    EXPECT_EQ(entries_in(root() + "/blobs/sha256"), 0U);
    const auto taken = take(reference, archive, ImageSender::worker);
    ASSERT_TRUE(taken) << refusal_text(taken);
    EXPECT_EQ(store->find(reference)->id, *pulled);
  }
}

TEST_F(SentImageTest, TheRefusalOfALargeConfigurationNamesItsEntryAndTheLimit) {
  TarMaker tar;
  tar.file("big.json", std::string((std::size_t{16} << 20) + 1, ' '))
      .file("manifest.json", R"([{"Config":"big.json"}])");
  EXPECT_EQ(refusal_text(load(tar.bytes())),
            "invalid archive: \"big.json\" is larger than 16 MiB, the limit for a configuration or manifest");
}

}  // namespace
}  // namespace skein::images
