// Two nodes with real volumes, servers and rsync. tar and find judge whether a copy is equal.
#include "runtime/volumes/local/local_moves.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/xattr.h>

#include <array>
#include <atomic>
#include <cstring>
#include <filesystem>

#include "events/base/files.h"
#include "runtime/containers/files/volumes.h"
#include "tests/runtime/wire/loopback.h"
#include "tests/support/locked_claims.h"
#include "tests/support/scratch_directory.h"

namespace skein {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using Job = LocalMoveJob::Kind;

// Before any thread starts, so that a small disk of a test is gone with the process.
const bool kHasOwnMounts =
    ::unshare(CLONE_NEWNS) == 0 && ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0;

struct MovingNode {
  MovingNode(const TestSwarm& swarm, char letter) : credentials{swarm.issue(object_id(letter), WORKER)} {
    std::filesystem::create_directory(root);
  }
  void start(int port, const std::string& rsync = "rsync") {
    moves.reset();
    client = std::make_unique<VolumePeerClient>(credentials.source(), port);
    const auto of_db = [this](const std::string& name) { return name == "db" ? users : decltype(users){}; };
    moves = std::make_unique<LocalMoves>(
        LocalMoves::Options{root, volumes, *client, of_db, rsync, std::chrono::milliseconds{20}});
  }
  std::string data(const std::string& volume = "db") const { return root + "/" + volume + "/_data"; }
  std::string sh(const std::string& script, const std::string& volume = "db") const {
    ScratchDirectory output;
    ProcessSpec spec;
    spec.argv = {"/bin/bash", "-ec", "set -o pipefail; cd " + data(volume) + "; " + script};
    spec.output_path = output.path("text");
    EXPECT_EQ(*run(spec), 0) << read_text(spec.output_path);
    return read_text(spec.output_path);
  }
  std::string content() const {
    std::set<std::string> attributes;
    for (const auto& entry : std::filesystem::recursive_directory_iterator{data()}) {
      std::array<char, 4096> names{}, value{};
      ::llistxattr(entry.path().c_str(), names.data(), names.size());
      for (const char* name = names.data(); *name != 0; name += std::strlen(name) + 1) {
        const ssize_t size = ::lgetxattr(entry.path().c_str(), name, value.data(), value.size());
        attributes.insert(entry.path().filename().string() + name + std::string(value.data(), value.data() + size));
      }
    }
    return sh("tar c --sort=name --numeric-owner . | sha256sum; find . -printf '%p %y %m %U %G %n %T@ %l\\n' | sort") +
           testing::PrintToString(attributes);
  }
  void create(const std::string& name, const std::string& script) {
    ASSERT_TRUE(volumes.create({.name = name, .options = {}, .labels = {{"team", "a"}}}));
    sh(script, name);
  }
  std::vector<std::string> entries() const {
    std::set<std::string> names;
    for (const auto& entry : std::filesystem::directory_iterator{root}) names.insert(entry.path().filename());
    names.erase(".drivers");
    return {names.begin(), names.end()};
  }

  ScratchDirectory folder;
  const std::string root = folder.path("volumes");
  Holder credentials;
  test::LockedClaims claims;
  Volumes volumes{root, claims};
  std::vector<LocalMoves::User> users;
  std::unique_ptr<VolumePeerClient> client;
  std::unique_ptr<LocalMoves> moves;
};

class LocalMovesTest : public testing::Test {
 protected:
  LocalMovesTest() {
    move.set_index(9);
    move.set_volume("db");
    move.set_to(object_id('b'));
    move.set_from_hostname("one");
    move.set_to_hostname("two");
    order.set_to_host(loopback());
    server = *VolumePeerServer::start(
        {loopback() + ":0", to.credentials.source(), {}, [this](const auto& transfer) { return receive(transfer); }});
    from.start(server->port());
    to.start(server->port());
  }
  Result<void> receive(IncomingTransfer transfer) {
    if (is_cut)
      transfer.run = [whole = transfer.run, this](TransferProgram program) {
        program.check = [this]() -> Result<void> {
          if (!std::filesystem::exists(to.root + "/.incoming-9/copy/_data/a")) return {};
          return Refusal{Errc::unavailable, "cut"};
        };
        return whole(program);
      };
    return to.moves->receive(move, transfer);
  }
  std::string refusal(MovingNode& node, Job job) {
    const Result<void> result = node.moves->run({job, order}, [this](auto, std::uint64_t bytes) { total = bytes; });
    return result ? "" : result.refusal().text;
  }
  void finish() {
    ASSERT_EQ(refusal(from, Job::last_copy), "");
    ASSERT_EQ(refusal(to, Job::install), "");
  }
  // The margin is in real time.
  void copy_until_quiet() {
    for (int pass = 0; pass < 100 && total != 0; ++pass) ASSERT_EQ(refusal(from, Job::copy), "");
    ASSERT_EQ(total, 0U);
  }

  TestSwarm swarm;
  MovingNode from{swarm, 'a'}, to{swarm, 'b'};
  LocalMoveOrder order;
  VolumeMove& move = *order.mutable_move();
  std::uint64_t total = 1;
  std::atomic<bool> is_cut{false};
  std::unique_ptr<VolumePeerServer> server;
};

constexpr const char* kAllKindsOfFiles = R"(
  mkdir -p d/e 'a b' $'line\nbreak'; echo 1 > d/f; ln d/f hard; ln -s /etc/passwd absolute; ln -s ../../up relative
  for name in '#x' ';y' '-z' '*' $'\xff\xfe' 'a:b' 'c\d' $'line\nbreak/\r'; do echo "$name" > "./$name"; done
  truncate -s 20M holes; echo end >> holes; mknod null c 1 3; mknod disk b 7 200; mkfifo fifo; touch empty
  chown -h 70000:70001 d/f absolute d/e .; chmod 6751 d/f; chmod 1777 d/e; chmod 0 empty; chmod 750 .)";

void set_attributes(const std::string& data) {
  // user::rw- user:70000:r-- group::r-- mask::r-- other::---
  const std::string acl{
      "\2\0\0\0\1\0\6\0\xff\xff\xff\xff\2\0\4\0\x70\x11\1\0\4\0\4\0\xff\xff\xff\xff"
      "\x10\0\4\0\xff\xff\xff\xff\x20\0\0\0\xff\xff\xff\xff",
      44};
  const std::string capability{"\1\0\0\2\0\4\0\0\0\0\0\0\0\0\0\0\0\0\0\0", 20};
  const auto set = [&](const char* path, const char* name, const std::string& value) {
    EXPECT_EQ(::lsetxattr((data + path).c_str(), name, value.data(), value.size(), 0), 0) << name;
  };
  set("/holes", "system.posix_acl_access", acl);
  set("/d", "system.posix_acl_default", acl);
  set("/d/f", "security.capability", capability);
  set("/d/f", "user.long", std::string(300, 'x'));
  set("/absolute", "trusted.mark", "2");
  set("/null", "system.posix_acl_access", acl);
  set("/d", "trusted.mark", "1");
  set("/*", "user.rsync.%other", "1");
}

// Reading a terabyte of holes would take longer than the test may.
TEST_F(LocalMovesTest, HolesAreNeitherReadNorSent) {
  const std::string look = "for f in d/* 'w[*\\'; do stat -c '%n %s %a %u %h %y' \"$f\"; tail -c 9 \"$f\"; done";
  from.create("db", R"(mkdir d; for f in d/image 'w[*\'; do truncate -s 500G "$f"; echo one >> "$f"; done
                       ln d/image d/same; chown 7 d/image; chmod 640 d/image)");
  copy_until_quiet();
  from.sh("truncate -s 600G d/new d/image; echo two >> d/image");
  const std::string expected = from.sh(look);
  finish();
  EXPECT_EQ(to.sh(look), expected);
  EXPECT_EQ(to.sh("dd if=d/image bs=1 count=4 skip=500G status=none"), "one\n");
  EXPECT_LT(std::stoi(to.sh("du -sk .")), 1024);
}

TEST_F(LocalMovesTest, EverythingAboutTheFilesStaysWhetherTheyComeInTheFirstPassOrALaterOne) {
  for (const bool is_later : {false, true}) {
    from.create("db", "true");
    if (is_later) copy_until_quiet();
    from.sh(kAllKindsOfFiles);
    set_attributes(from.data());
    const std::string content = from.content();
    finish();
    EXPECT_EQ(to.content(), content);
    EXPECT_LT(std::stoi(to.sh("du -k holes")), 1024);
    EXPECT_EQ(to.volumes.find("db")->labels.at("team"), "a");
    for (MovingNode* node : {&from, &to}) {
      EXPECT_EQ(refusal(*node, Job::forget), "");
      EXPECT_THAT(node->entries(), ElementsAre("db"));
      EXPECT_TRUE(node->volumes.remove("db"));
    }
  }
}

TEST_F(LocalMovesTest, EqualSizeAndTimeHideNoChange) {
  from.create("db", "mkdir x y; for f in a mapped x/f y/f; do echo $f > $f; touch -d @5 $f; done; ln a b");
  const UniqueFd file{::open((from.data() + "/mapped").c_str(), O_RDWR)};
  auto* const mapped = static_cast<char*>(::mmap(nullptr, 4, PROT_WRITE, MAP_SHARED, file.get(), 0));
  mapped[0] = '1';
  copy_until_quiet();
  mapped[1] = '2';
  ::munmap(mapped, 4);
  from.sh("echo z > a; touch -d @5 a; mv x t; mv y x; mv t y");
  finish();
  EXPECT_EQ(to.content(), from.content());
  EXPECT_EQ(to.sh("cat b x/f mapped"), "z\ny/f\n12pped\n");
}

TEST_F(LocalMovesTest, ASourceThatHasRestartedComparesAllFiles) {
  from.create("db", "echo 1 > a; touch -d @5 a");
  copy_until_quiet();
  from.sh("echo 2 > a; touch -d @5 a");
  from.start(server->port());
  finish();
  EXPECT_EQ(to.sh("cat a"), "2\n");
}

TEST_F(LocalMovesTest, FilesMayChangeTheirKindBetweenPasses) {
  from.create("db", "mkdir -p a/b; touch a/b/c file gone one; ln -s a link; ln one two");
  copy_until_quiet();
  from.sh("rm -r a file link gone two; echo 1 > a; mkdir file link; echo 2 > file/f; echo 3 > link/f; cp -p one two");
  finish();
  EXPECT_EQ(to.content(), from.content());
}

TEST_F(LocalMovesTest, FilesMayVanishAndShrinkBeforeTheLastPass) {
  from.create("db", "touch run");
  ProcessSpec writer;
  writer.argv = {"/bin/bash", "-c",
                 "cd " + from.data() +
                     "; for ((i = 0; i < 9000; i++)); do test -e run || break; mkdir d$i; "
                     "touch d$i/{1..20}; head -c 3M /dev/zero > log; rm -rf d$((i - 2)); done"};
  const pid_t pid = *spawn(writer);
  for (int pass = 0; pass < 5; ++pass) EXPECT_EQ(refusal(from, Job::copy), "");
  from.sh("rm run");
  wait_for(pid);
  finish();
  EXPECT_EQ(to.content(), from.content());
}

TEST_F(LocalMovesTest, ACopyWhoseStreamWasCutIsNotInstalled) {
  from.create("db", "true");
  copy_until_quiet();
  from.sh("echo 1 > a; head -c 30M /dev/urandom > b");
  is_cut = true;
  EXPECT_EQ(refusal(from, Job::last_copy), "cut");
  EXPECT_THAT(refusal(to, Job::install), HasSubstr("no complete copy"));
  is_cut = false;
  finish();
  EXPECT_EQ(to.content(), from.content());
}

TEST_F(LocalMovesTest, TheReceiverKeepsAReserveOfItsDisk) {
  ASSERT_TRUE(kHasOwnMounts);
  ASSERT_EQ(::mount("tmpfs", to.root.c_str(), "tmpfs", 0, "size=40m"), 0);
  from.create("db", "head -c 39M /dev/urandom > a");
  EXPECT_THAT(refusal(from, Job::copy), HasSubstr("the disk of two has no space"));
  EXPECT_THAT(to.entries(), ElementsAre());
  ::umount2(to.root.c_str(), MNT_DETACH);
}

TEST_F(LocalMovesTest, AFileThatTheReceiverCannotStoreAsItIsFailsEveryPass) {
  ASSERT_TRUE(kHasOwnMounts);
  ASSERT_EQ(::mount("ramfs", to.root.c_str(), "ramfs", 0, nullptr), 0);
  from.create("db", "touch a");
  ASSERT_EQ(::setxattr((from.data() + "/a").c_str(), "user.a", "1", 1, 0), 0);
  EXPECT_THAT(refusal(from, Job::copy), HasSubstr("Operation not supported"));
  EXPECT_THAT(refusal(from, Job::last_copy), HasSubstr("Operation not supported"));
  ::umount2(to.root.c_str(), MNT_DETACH);
}

TEST_F(LocalMovesTest, NoDataOfTheReceiverIsOverwritten) {
  from.create("db", "echo moved > a");
  to.create("db", "echo other > a");
  to.create("db.before-move", "echo older > a");
  to.volumes.use("db", "ended");
  ASSERT_EQ(refusal(from, Job::last_copy), "");
  to.users = {{"web", false}};
  EXPECT_EQ(refusal(to, Job::install), "the container web on two uses volume db");
  to.users = {};
  for (int time = 0; time < 2; ++time) EXPECT_EQ(refusal(to, Job::install), "");
  EXPECT_EQ(to.sh("cat a ../../db.before-move{,-2}/_data/a"), "moved\nolder\nother\n");
  EXPECT_EQ(to.volumes.list().size(), 3U);
}

TEST_F(LocalMovesTest, AnEmptyVolumeOfTheReceiverIsRemoved) {
  from.create("db", "echo moved > a");
  to.create("db", "true");
  to.volumes.use("db", "ended");
  finish();
  EXPECT_THAT(to.entries(), ElementsAre(".incoming-9", "db"));
}

TEST_F(LocalMovesTest, TheSourceIsSetAsideOnce) {
  from.create("db", "echo data > a");
  from.create("db.moved-away", "echo earlier > a");
  for (int time = 0; time < 2; ++time) EXPECT_EQ(refusal(from, Job::set_aside), "");
  from.create("db", "true");
  EXPECT_EQ(refusal(from, Job::set_aside), "");
  EXPECT_EQ(refusal(from, Job::forget), "");
  EXPECT_THAT(from.entries(), ElementsAre(".absences", "db", "db.moved-away", "db.moved-away-2"));
  EXPECT_EQ(from.sh("cat a", "db.moved-away"), "earlier\n") << "it may be the only copy of data that was given up";
  EXPECT_EQ(from.sh("cat a", "db.moved-away-2"), "data\n");
}

TEST_F(LocalMovesTest, AVolumeThatDoesNotExistMovesAsNothing) {
  from.create("db", "touch a");
  ASSERT_EQ(refusal(from, Job::copy), "");
  ASSERT_TRUE(from.volumes.remove("db"));
  finish();
  EXPECT_EQ(refusal(from, Job::set_aside), "");
  for (MovingNode* node : {&from, &to}) {
    EXPECT_EQ(refusal(*node, Job::forget), "");
    EXPECT_THAT(node->entries(), ElementsAre());
  }
}

TEST_F(LocalMovesTest, RefusalsNameTheCause) {
  from.create("db", "true");
  from.users = {{"task", false}};
  EXPECT_EQ(refusal(from, Job::copy), "");
  EXPECT_EQ(refusal(from, Job::last_copy), "the container task on one uses volume db");
  from.users = {{"shell", true}};
  EXPECT_EQ(refusal(from, Job::copy), "the container shell on one uses volume db");
  from.users = {};
  to.start(0, "no-rsync");
  EXPECT_EQ(refusal(from, Job::copy), "rsync is missing on the receiving node two: install the package rsync there");
  ASSERT_TRUE(from.volumes.create({.name = "nfs", .options = {{"type", "tmpfs"}, {"device", "tmpfs"}}}));
  move.set_volume("nfs");
  EXPECT_THAT(refusal(from, Job::copy), HasSubstr("has mount options"));
  move.set_volume("db");
  from.start(0, "no-rsync");
  EXPECT_THAT(refusal(from, Job::copy), HasSubstr("on the sending node one"));
}

TEST_F(LocalMovesTest, OnlyAPlainVolumeIsInstalled) {
  from.create("db", "true");
  for (const char* change : {R"(echo '{"options": {"type": "tmpfs", "device": "tmpfs"}}' > volume.json)",
                             R"(echo '{"labels": 1}' > volume.json)", "rmdir _data; ln -s . _data"}) {
    ASSERT_EQ(refusal(from, Job::last_copy), "");
    from.sh("cd " + to.root + "/.incoming-9/copy; " + change);
    EXPECT_THAT(refusal(to, Job::install), HasSubstr("not a plain volume"));
  }
}

TEST_F(LocalMovesTest, CopiesThatAreOldOrIncompleteOrOfAnEarlierMoveAreDeleted) {
  to.create("other",
            "cd ../..; mkdir -p .incoming-{1,2,3}/copy; touch .incoming-{1,2}/whole; "
            "touch -d '2 days ago' .incoming-1 .outgoing-4 other");
  to.moves->remove_leftovers();
  EXPECT_THAT(to.entries(), ElementsAre(".incoming-2", "other"));
  from.create("db", "true");
  ASSERT_EQ(refusal(from, Job::copy), "");
  move.set_index(8);
  ASSERT_EQ(refusal(from, Job::copy), "");
  EXPECT_THAT(to.entries(), ElementsAre(".incoming-2", ".incoming-8", "other"));
}

}  // namespace
}  // namespace skein
