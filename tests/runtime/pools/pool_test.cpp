// Pools on real loop devices, with the kernel's btrfs and its programs.
#include "runtime/volumes/pools/pool.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <memory>

#include "events/base/clock.h"
#include "events/base/files.h"
#include "runtime/volumes/pools/pool_programs.h"
#include "runtime/volumes/pools/subvolumes.h"
#include "runtime/volumes/pools/zero_writes.h"
#include "tests/support/scratch_directory.h"

namespace skein::pools {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

constexpr std::int64_t kMiB = 1 << 20;

template <class Value>
std::string outcome(const Result<Value>& result) {
  return result ? "done" : result.refusal().text;
}
#define ASSERT_DONE(result) ASSERT_EQ(outcome(result), "done")

class PoolTest : public ::testing::Test {
 protected:
  ~PoolTest() override { unmount_pools(folder_); }

  std::unique_ptr<Pool> opened(const std::string& id, std::int64_t size = 256 * kMiB) {
    auto pool = std::make_unique<Pool>(
        folder_, PoolName{id, "d.b"}, [this] { return users_; }, gate_);
    pool->set_size(size);
    EXPECT_EQ(outcome(pool->open(true)), "done");
    return pool;
  }
  std::unique_ptr<Pool> active(const std::string& id, std::int64_t size = 256 * kMiB) {
    auto pool = opened(id, size);
    const auto fill = [](const std::string& folder) { return fs::create_directory(folder + "/_data"), Result<void>{}; };
    EXPECT_EQ(outcome(pool->activate_filled(fill, 1)), "done");
    return pool;
  }
  static PoolJob named(const std::string& snapshot, bool only_if_changed = false) {
    PoolJob job;
    job.snapshot.set_name(snapshot);
    job.only_if_changed = only_if_changed;
    return job;
  }
  std::string data(const std::string& id, std::uint64_t epoch = 1) const { return data_folder(folder_, id, epoch); }
  static bool is_changed(Pool& pool) { return pool.contents(true)->live_changed; }

  // `filter` is a command of the shell through which the stream goes.
  Result<void> copy(Pool& from, Pool& to, const std::string& parent, const std::string& filter = "cat") {
    SnapshotOffered offer;
    *offer.mutable_snapshot() = from.contents(false)->snapshots.back();
    offer.set_parent(parent);
    const Result<std::string> into = to.begin_receive(offer);
    if (!into) return into.refusal();
    const std::string send = "btrfs -q send " + (parent.empty() ? "" : "-p " + *from.snapshot_folder(parent) + " ") +
                             *from.snapshot_folder(offer.snapshot().name());
    const Result<void> received =
        run_programs({{"sh", "-c", send + " | " + filter}, {"btrfs", "-q", "receive", "--chroot", *into}}, gate_);
    return to.end_receive(offer.snapshot(), received);
  }
  int loop_devices() const {
    int count = 0;
    for (const std::string& name : names_in("/sys/block"))
      count += read_text("/sys/block/" + name + "/loop/backing_file").starts_with(folder_) ? 1 : 0;
    return count;
  }

  ScratchDirectory scratch_;
  const std::string folder_ = scratch_.path("pools");
  std::vector<std::string> users_;
  Gate gate_;
};

TEST_F(PoolTest, SeesEveryKindOfChangeAndNoReading) {
  const auto pool = active("a");
  const std::string file = data("a") + "/file";
  std::ofstream{file} << std::string(8192, 'x');
  const UniqueFd open{::open(file.c_str(), O_RDWR)};
  auto* const mapped = static_cast<char*>(::mmap(nullptr, 8192, PROT_WRITE, MAP_SHARED, open.get(), 0));
  const std::vector<std::function<void()>> changes{[&] { mapped[0] = 'a'; },
                                                   [&] { mapped[0] = 'b'; },
                                                   [&] { EXPECT_EQ(::pwrite(open.get(), "c", 1, 0), 1); },
                                                   [&] { ::fchmod(open.get(), 0600); },
                                                   [&] { ::fsetxattr(open.get(), "user.a", "b", 1, 0); },
                                                   [&] { fs::rename(file, file + "2"); },
                                                   [&] { fs::remove(file + "2"); }};
  ASSERT_DONE(pool->snapshot(named("first")));
  for (std::size_t n = 0; n < changes.size(); ++n) {
    read_text(file);
    ASSERT_DONE(pool->snapshot(named("needless", true)));
    EXPECT_FALSE(is_changed(*pool)) << n;
    changes[n]();
    ASSERT_DONE(pool->snapshot(named("s" + std::to_string(n), true)));
    EXPECT_EQ(pool->contents(true)->snapshots.size(), n + 2);
  }
  ::munmap(mapped, 8192);
}

TEST_F(PoolTest, CopiesDifferencesInBothDirections) {
  const auto one = active("a"), other = opened("b");
  std::ofstream{data("a") + "/rows"} << "1";
  ASSERT_DONE(one->snapshot(named("s1")));
  ASSERT_DONE(copy(*one, *other, ""));
  ASSERT_DONE(one->snapshot(named("s2")));
  ASSERT_DONE(copy(*one, *other, "s1"));
  const std::vector<HeldSnapshot> held = other->contents(true)->snapshots;
  EXPECT_EQ(held.at(1).changed_at_ns(), held.at(0).at_ns());
  ASSERT_DONE(other->activate_snapshot("s2", 2));
  EXPECT_FALSE(is_changed(*other));
  std::ofstream{data("b", 2) + "/rows", std::ios::app} << "2";
  EXPECT_TRUE(is_changed(*other));
  ASSERT_DONE(one->retire({}));
  ASSERT_DONE(other->snapshot(named("s3")));
  ASSERT_DONE(copy(*other, *one, "s2"));
  ASSERT_DONE(one->drop({"s1", "s2"}));
  ASSERT_DONE(opened("c")->activate_copy(*one->snapshot_folder("s3"), 1));
  EXPECT_EQ(read_text(data("c") + "/rows"), "12");
}

// The first owner's parent is a snapshot of its own, and not one that it has received.
TEST_F(PoolTest, SharedExtentsReturnToTheFirstOwner) {
  const auto one = active("a"), other = opened("b");
  std::ofstream{data("a") + "/rows"} << std::string(kMiB, 'x');
  ASSERT_DONE(one->snapshot(named("s1")));
  ASSERT_DONE(copy(*one, *other, ""));
  ASSERT_DONE(other->activate_snapshot("s1", 2));
  ASSERT_DONE(run_programs({{"cp", "--reflink=always", data("b", 2) + "/rows", data("b", 2) + "/again"}}, gate_));
  fs::remove(data("b", 2) + "/rows");
  ASSERT_DONE(other->snapshot(named("s2")));
  ASSERT_DONE(copy(*other, *one, "s1"));
  EXPECT_EQ(read_text(*one->snapshot_folder("s2") + "/_data/again"), std::string(kMiB, 'x'));
  EXPECT_EQ(names_in(folder_ + "/a/snapshots").size(), 2U);
}

TEST_F(PoolTest, APunchedHoleIsSentAsAHole) {
  const auto one = active("a"), other = opened("b");
  const UniqueFd file{::open((data("a") + "/image").c_str(), O_RDWR | O_CREAT, 0600)};
  const std::string block(8192, 'x'), zeros(8192, '\0');
  for (const off_t at : {0 * kMiB, 10 * kMiB, 40 * kMiB}) ASSERT_EQ(::pwrite(file.get(), block.data(), 8192, at), 8192);
  ASSERT_DONE(one->snapshot(named("s1")));
  ASSERT_DONE(copy(*one, *other, ""));
  ASSERT_EQ(::fallocate(file.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 100, 20 * kMiB), 0);
  ASSERT_EQ(::pwrite(file.get(), zeros.data(), 8192, 41 * kMiB), 8192);  // only these zeros extend the file
  ASSERT_DONE(one->snapshot(named("s2")));
  const std::string stream = scratch_.path("stream");
  ASSERT_DONE(run_programs(
      {{"btrfs", "-q", "send", "-f", stream, "-p", *one->snapshot_folder("s1"), *one->snapshot_folder("s2")}}, gate_));
  const std::string filtered = ZeroWrites{}.pass(read_text(stream));
  EXPECT_LT(filtered.size(), 20'000U);
  ASSERT_DONE(replace_file(stream, filtered));
  ASSERT_DONE(copy(*one, *other, "s1", "cat >/dev/null; cat " + stream));
  const std::string copied = *other->snapshot_folder("s2") + "/_data/image";
  EXPECT_TRUE(read_text(copied) == read_text(data("a") + "/image"));
  struct stat info = {};
  ASSERT_EQ(::stat(copied.c_str(), &info), 0);
  EXPECT_LT(info.st_blocks * 512, 64 * 1024);
}

TEST_F(PoolTest, SnapshotsDoNotTakeTheSpaceOfTheSize) {
  const auto pool = active("a");
  for (const char* name : {"s1", "s2", "s3", "s4", "s5"}) {
    fs::remove(data("a") + "/log");
    const UniqueFd file{::open((data("a") + "/log").c_str(), O_WRONLY | O_CREAT, 0600)};
    ASSERT_EQ(::fallocate(file.get(), 0, 0, 90 * kMiB), 0) << name;
    ASSERT_DONE(pool->snapshot(named(name)));
    gate_.wait_for(std::chrono::milliseconds{250});  // the period of PoolSet
    pool->keep_space_free();
  }
  EXPECT_EQ(pool->contents(true)->data_bytes, 90U * kMiB);
  EXPECT_LT(pool->contents(true)->pool_bytes, (256U + 5 * 90) * kMiB);
}

TEST_F(PoolTest, ASizeThatTheDiskCannotGiveTakesNothing) {
  const auto pool = active("a");
  pool->set_size(kMiB * kMiB * kMiB / 1024);
  pool->keep_space_free();
  EXPECT_EQ(pool->contents(true)->pool_bytes, 256U * kMiB);
}

TEST_F(PoolTest, AFailedRestoreDoesNotWaitForSpaceThatWasOnlyOffered) {
  const auto pool = active("a", 0);
  users_ = {"db"};
  pool->keep_space_free();
  users_.clear();
  const auto began = std::chrono::steady_clock::now();
  const auto fails = [&](const std::string&) -> Result<void> {
    pool->keep_space_free();
    return invalid("no such backup");
  };
  EXPECT_THAT(outcome(pool->activate_filled(fails, 2)), HasSubstr("no such backup"));
  EXPECT_LT(std::chrono::steady_clock::now() - began, std::chrono::minutes{1}) << "it has waited until its limit";
}

TEST_F(PoolTest, OffersTheSpareDiskOnlyWhileItIsUsed) {
  const auto pool = active("a", 0);
  const std::string image = folder_ + "/d.b.a.img";
  users_ = {"db"};
  pool->keep_space_free();
  const UniqueFd file{::open((data("a") + "/big").c_str(), O_WRONLY | O_CREAT, 0600)};
  ASSERT_EQ(::fallocate(file.get(), 0, 0, 2048 * kMiB), 0);
  pool->keep_space_free();
  const std::uint64_t reserved = pool->contents(true)->pool_bytes;
  EXPECT_THAT(reserved, testing::AllOf(testing::Gt(2048 * kMiB), testing::Lt(4096 * kMiB)));
  users_.clear();
  pool->keep_space_free();
  EXPECT_EQ(fs::file_size(image), pool->contents(true)->pool_bytes);
  EXPECT_LT(fs::file_size(image), 5120 * kMiB);
}

TEST_F(PoolTest, KeepsNothingOfAStreamThatIsCutOrWrong) {
  const auto one = active("a"), other = opened("b");
  std::ofstream{data("a") + "/rows"} << std::string(kMiB, 'x');
  ASSERT_DONE(one->snapshot(named("cut")));
  EXPECT_FALSE(copy(*one, *other, "", "head -c 500000"));
  fs::remove_all(data("a"));
  fs::create_directory_symlink(scratch_.path(), data("a"));
  ASSERT_DONE(one->snapshot(named("link")));
  EXPECT_THAT(outcome(copy(*one, *other, "")), HasSubstr("does not contain"));
  EXPECT_TRUE(other->contents(true)->snapshots.empty());
  EXPECT_TRUE(fs::is_empty(folder_ + "/b/snapshots"));
  SnapshotOffered offer;
  offer.mutable_snapshot()->set_name("../live-1");
  EXPECT_FALSE(other->begin_receive(offer));
}

TEST_F(PoolTest, DeletesNoDataThatIsUsedOrInNoSnapshot) {
  const auto pool = active("a");
  ASSERT_DONE(pool->snapshot(named("s1")));
  std::ofstream{data("a") + "/rows"} << "1";
  EXPECT_THAT(outcome(pool->retire({})), HasSubstr("in no snapshot"));
  users_ = {"db.1"};
  EXPECT_THAT(outcome(pool->retire(named("last"))), HasSubstr("in use by db.1"));
  EXPECT_THAT(outcome(pool->discard()), HasSubstr("in use by db.1"));
  users_.clear();
  ASSERT_DONE(create_subvolume(data("a") + "/inner"));
  std::ofstream{data("a") + "/inner/rows"} << "2";
  EXPECT_THAT(outcome(pool->snapshot(named("s2"))), HasSubstr("contains a btrfs subvolume"));
  ASSERT_DONE(pool->retire(named("last")));
  EXPECT_EQ(read_text(*pool->snapshot_folder("last") + "/_data/rows"), "1");
  EXPECT_EQ(read_text(folder_ + "/a/kept-1/_data/inner/rows"), "2");
  ASSERT_DONE(pool->discard());
  EXPECT_TRUE(fs::is_empty(folder_));
}

TEST_F(PoolTest, AFullPoolGetsSnapshotsAndMoreSpace) {
  const auto pool = active("a");
  const UniqueFd file{::open((data("a") + "/big").c_str(), O_WRONLY | O_CREAT, 0600)};
  off_t size = 0;
  while (size < 256 * kMiB && ::fallocate(file.get(), 0, size, kMiB) == 0) size += kMiB;
  EXPECT_EQ(errno, ENOSPC);
  EXPECT_GT(size, 200 * kMiB);
  for (const char* name : {"s1", "s2", "s3"}) ASSERT_DONE(pool->snapshot(named(name)));
  ASSERT_DONE(pool->drop({"s1"}));
  EXPECT_TRUE(pool->contents(true)->short_of_space);
  pool->set_size(512 * kMiB);
  ASSERT_DONE(pool->open(false));
  EXPECT_FALSE(pool->contents(true)->short_of_space);
  struct stat image = {};
  ASSERT_EQ(::stat((folder_ + "/d.b.a.img").c_str(), &image), 0);
  EXPECT_GE(image.st_blocks * 512, 512 * kMiB);
}

TEST_F(PoolTest, GrowsWithoutASizeAndRefusesMoreThanTheDiskHas) {
  const auto pool = active("a", 0);
  const UniqueFd file{::open((data("a") + "/big").c_str(), O_WRONLY | O_CREAT, 0600)};
  for (off_t step = 0; step < 4; ++step) {
    ASSERT_EQ(::fallocate(file.get(), 0, step * 400 * kMiB, 400 * kMiB), 0) << step;
    pool->keep_space_free();
  }
  Pool huge{folder_, {"b", "huge"}, {}, gate_};
  huge.set_size(kMiB * kMiB * kMiB);
  EXPECT_THAT(outcome(huge.open(true)), HasSubstr("needs 1EiB more"));
  EXPECT_EQ(pools_in(folder_).size(), 1U);
}

TEST_F(PoolTest, FindsTheDeviceThatAContainerStillUses) {
  active("a");
  UniqueFd kept{::open((data("a") + "/rows").c_str(), O_WRONLY | O_CREAT, 0600)};
  unmount_pools(folder_);
  ASSERT_TRUE(write_all(kept.get(), "1"));
  const auto pool = opened("a");
  EXPECT_EQ(read_text(data("a") + "/rows"), "1");
  EXPECT_EQ(loop_devices(), 1);
  kept.reset();
  ASSERT_EQ(::mount(nullptr, (folder_ + "/a").c_str(), nullptr, MS_REMOUNT | MS_RDONLY, nullptr), 0);
  users_ = {"db.1"};
  EXPECT_THAT(outcome(pool->open(false)), HasSubstr("read-only"));
  users_.clear();
  ASSERT_DONE(pool->open(false));
  ASSERT_DONE(pool->snapshot(named("s1")));
}

// A copy of a mounted pool's file has what a power cut leaves.
TEST_F(PoolTest, WritesThatAMountReplaysCountAsAChange) {
  const auto pool = active("a");
  const auto cut_into = [this](const std::string& id) {
    return run_programs({{"cp", "--sparse=always", folder_ + "/d.b.a.img", scratch_.path(id)}}, gate_);
  };
  std::ofstream{data("a") + "/rows"} << "1";
  ASSERT_DONE(pool->snapshot(named("s1")));
  ASSERT_DONE(cut_into("idle"));
  std::ofstream{data("a") + "/rows", std::ios::app} << "2";
  ASSERT_EQ(::fsync(UniqueFd{::open((data("a") + "/rows").c_str(), O_WRONLY)}.get()), 0);
  ASSERT_DONE(cut_into("written"));
  ASSERT_DONE(pool->discard());  // btrfs mounts only one of the copies at a time

  fs::rename(scratch_.path("idle"), folder_ + "/d.b.b.img");
  EXPECT_FALSE(is_changed(*opened("b")));
  ASSERT_DONE(opened("b")->discard());

  fs::rename(scratch_.path("written"), folder_ + "/d.b.c.img");
  ASSERT_DONE(PoolFile(folder_, {"c", "d.b"}).mount(gate_));  // by a daemon that is killed right after it
  const auto after = opened("c");
  EXPECT_THAT(outcome(after->retire({})), HasSubstr("is in no snapshot"));
  ASSERT_DONE(after->snapshot(named("s2", true)));
  ASSERT_DONE(after->snapshot_folder("s2"));
  EXPECT_EQ(read_text(*after->snapshot_folder("s2") + "/_data/rows"), "12");
  EXPECT_FALSE(is_changed(*opened("c")));
}

// The file times are the truth. The first copy has only committed writes, the second also some that a mount replays.
TEST_F(PoolTest, DataThatWasLeftBehindHasTheTimeOfItsLastChange) {
  const auto pool = active("a");
  const auto append = [this](const std::string& name) {
    std::ofstream{data("a") + "/" + name, std::ios::app} << "1";
    const UniqueFd file{::open((data("a") + "/" + name).c_str(), O_WRONLY)};
    struct stat info = {};
    EXPECT_EQ(::fsync(file.get()) + ::fstat(file.get(), &info), 0);
    return info.st_ctim.tv_sec * kSecondNs + info.st_ctim.tv_nsec;
  };
  for (int file = 0; file < 300; ++file) std::ofstream{data("a") + "/" + std::to_string(file)} << "0";
  std::map<std::string, std::int64_t> changed_ns;
  for (const auto& [id, name] : {std::pair{"b", "250"}, std::pair{"c", "100"}}) {
    changed_ns[id] = append(name);
    for (int round = 0; round < 8 && changed_ns.size() == 1; ++round)
      ASSERT_DONE(pool->snapshot(named("s" + std::to_string(round))));
    ASSERT_DONE(run_programs({{"cp", "--sparse=always", folder_ + "/d.b.a.img", scratch_.path(id)}}, gate_));
  }
  ASSERT_DONE(pool->discard());

  for (const auto& [id, expected_ns] : changed_ns) {
    fs::rename(scratch_.path(id), folder_ + "/d.b." + id + ".img");
    const auto returned = opened(id);
    ASSERT_DONE(returned->snapshot(named("round", true)));  // it does not know of the failover yet
    PoolJob job = named("left");
    job.is_dated_by_data = true;
    ASSERT_DONE(returned->retire(job));
    EXPECT_EQ(returned->contents(true)->snapshots.back().at_ns(), expected_ns) << id;
    ASSERT_DONE(returned->discard());
  }
}

}  // namespace
}  // namespace skein::pools
