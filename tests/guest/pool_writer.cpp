// The guest's program of power_cut_test.py. It prints what two pools on /dev/vda have. Then it writes rows, takes
// snapshots and copies them to the second pool, and prints each step that has ended, until the power is cut.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <iostream>
#include <string>
#include <vector>

#include "events/base/files.h"
#include "runtime/volumes/pools/pool.h"
#include "runtime/volumes/pools/pool_programs.h"

namespace skein {
namespace {

constexpr std::size_t kRowBytes = 5000;
constexpr int kRoundsMax = 100, kRowsOfRound = 10;

void say(const std::string& line) { std::cout << line << std::endl; }

template <class T>
Result<T> must(Result<T> result) {
  if (result) return result;
  say("failed " + result.refusal().text);
  std::_Exit(1);
}

std::string row(std::size_t number) { return std::string(kRowBytes, static_cast<char>('a' + number % 26)); }

// How many rows at the beginning are right.
std::size_t rows_in(const std::string& data) {
  const std::string text = read_text(data + "/rows");
  std::size_t count = 0;
  while (text.compare(count * kRowBytes, kRowBytes, row(count)) == 0) ++count;
  return count;
}

// Returns the names of its snapshots.
std::vector<std::string> open_pool(pools::Pool& pool) {
  (void)must(pool.open(true));
  std::vector<std::string> names;
  const PoolContents contents = *must(pool.contents(true));
  for (const HeldSnapshot& held : contents.snapshots) {
    const std::size_t rows = rows_in(*must(pool.snapshot_folder(held.name())) + "/_data");
    say("found " + pool.name() + " " + held.name() + " " + std::to_string(rows));
    names.push_back(held.name());
  }
  return names;
}

void copy_snapshot(pools::Pool& owner, pools::Pool& copy, const std::string& parent, const Gate& gate) {
  SnapshotOffered offer;
  *offer.mutable_snapshot() = must(owner.contents(false))->snapshots.back();
  offer.set_parent(parent);
  std::vector<std::string> send{"btrfs", "--quiet", "send"};
  if (!parent.empty()) send.insert(send.end(), {"-p", *must(owner.snapshot_folder(parent))});
  send.push_back(*must(owner.snapshot_folder(offer.snapshot().name())));
  const std::string folder = *must(copy.begin_receive(offer));
  const Result<void> received = pools::run_programs({send, {"btrfs", "--quiet", "receive", "--chroot", folder}}, gate);
  say("streamed " + offer.snapshot().name());
  (void)must(copy.end_receive(offer.snapshot(), received));
}

void write_until_the_cut() {
  const Gate gate;
  (void)must(pools::run_programs({{"sh", "-ec",
                                   "for m in virtio_pci virtio_blk loop btrfs; do modprobe $m; done; "
                                   "mkdir /disk; mount -t ext4 -o commit=600 /dev/vda /disk"}},
                                 gate));
  const auto nobody = [] { return std::vector<std::string>{}; };
  pools::Pool owner{"/disk/pools", {"id1", "owner"}, nobody, gate}, copy{"/disk/pools", {"id2", "copy"}, nobody, gate};
  open_pool(owner);
  const std::vector<std::string> copied = open_pool(copy);
  const auto fill = [](const std::string& folder) -> Result<void> {
    ::mkdir((folder + "/_data").c_str(), 0755);
    return replace_file(folder + "/_data/rows", "");
  };
  if (must(owner.contents(false))->live_epoch == 0) (void)must(owner.activate_filled(fill, 1));
  const std::string data = pools::data_folder("/disk/pools", "id1", 1);
  std::size_t rows = rows_in(data);
  say("found rows " + std::to_string(rows));
  const UniqueFd file{::open((data + "/rows").c_str(), O_WRONLY | O_CLOEXEC)};
  ::lseek(file.get(), static_cast<off_t>(rows * kRowBytes), SEEK_SET);
  std::string parent = copied.empty() ? "" : copied.back();
  for (int round = 0; round < kRoundsMax; ++round) {
    for (int count = 0; count < kRowsOfRound; ++count) {
      if (!write_all(file.get(), row(rows++)) || ::fdatasync(file.get()) != 0) return say("failed to write");
      say("rows " + std::to_string(rows));
    }
    if (!write_all(file.get(), row(rows++))) return say("failed to write");  // only the snapshot flushes it
    PoolJob job;
    job.snapshot.set_name("s" + std::to_string(rows));
    (void)must(owner.snapshot(job));
    say("owner " + job.snapshot.name());
    copy_snapshot(owner, copy, parent, gate);
    parent = job.snapshot.name();
    say("copy " + parent);
  }
}

}  // namespace
}  // namespace skein

int main() { skein::write_until_the_cut(); }
