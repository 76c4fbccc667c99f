#include "runtime/volumes/backup/sealed_file.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <string>

#include "events/base/files.h"
#include "tests/support/scratch_directory.h"

namespace skein {
namespace {

using testing::HasSubstr;

class SealedFileTest : public testing::Test {
 protected:
  static bool never() { return false; }

  std::string sealed(const std::string& content) {
    std::filesystem::remove(folder_.path("sealed"));
    EXPECT_TRUE(replace_file(folder_.path("plain"), content, Flush::none));
    EXPECT_TRUE(seal_file(folder_.path("plain"), folder_.path("sealed"), "right", never));
    return read_text(folder_.path("sealed"));
  }

  // The content, or the refusal.
  std::string opened(const std::string& bytes, const std::string& password = "right") {
    std::filesystem::remove(folder_.path("opened"));
    EXPECT_TRUE(replace_file(folder_.path("given"), bytes, Flush::none));
    const auto done = unseal_file(folder_.path("given"), folder_.path("opened"), password, never);
    EXPECT_EQ(std::filesystem::exists(folder_.path("opened")), static_cast<bool>(done));
    return done ? read_text(folder_.path("opened")) : "refused: " + done.refusal().text;
  }

  ScratchDirectory folder_;
};

TEST_F(SealedFileTest, ReadsBackAtTheBordersOfPieces) {
  for (const std::size_t size : {std::size_t{0}, kSealedPieceBytes, kSealedPieceBytes + 1}) {
    const std::string content(size, 'x');
    const std::string bytes = sealed(content);
    EXPECT_EQ(bytes.find("xxxxxxxx"), std::string::npos);
    EXPECT_TRUE(opened(bytes) == content) << size;
  }
}

TEST_F(SealedFileTest, RefusesAnotherPasswordAndEachKindOfChange) {
  const std::string bytes = sealed(std::string(2 * kSealedPieceBytes + 5, 'x'));
  const std::size_t header = 32, piece = kSealedPieceBytes + 16;
  std::string flipped = bytes;
  flipped[header + piece + 7] ^= 1;
  const std::string exchanged = bytes.substr(0, header) + bytes.substr(header + piece, piece) +
                                bytes.substr(header, piece) + bytes.substr(header + 2 * piece);
  EXPECT_THAT(opened(bytes, "wrong").substr(0, 100), HasSubstr("another password"));
  for (const std::string& changed : {flipped, exchanged, bytes.substr(0, header + piece), bytes + "x"})
    EXPECT_THAT(opened(changed).substr(0, 100), HasSubstr("has been changed"));
  EXPECT_THAT(opened("a tar"), HasSubstr("not the backup of a manager"));
  EXPECT_THAT(opened("skein-sealed-v2\n" + std::string(32, 'x')), HasSubstr("later release"));
}

}  // namespace
}  // namespace skein
