#include "actors/plan/revert/change_bursts.h"

#include <gtest/gtest.h>

#include <sstream>

namespace skein::plan {
namespace {

// Words: "+web" and "-web" change and remove a service, "+net" a network, "+key" a secret; "@bob" is another user from
// there on; "." is a pause of a second, "..." one of a minute. Returns them with "|" before each new burst.
std::string with_burst_marks(const std::string& text) {
  std::vector<UserCommand> commands;
  std::vector<std::string> words;
  std::istringstream in{text};
  UserCommand next;
  for (std::string word; in >> word;) {
    next.at_ns += word == "." ? kSecondNs : word == "..." ? 60 * kSecondNs : kSecondNs / 100;
    if (word[0] == '@') next.origin.set_principal(word);
    if (word[0] != '+' && word[0] != '-') continue;
    const std::string name = word.substr(1);
    next.object = {name == "net" ? Aggregate::network : name == "key" ? Aggregate::secret : Aggregate::service, name};
    next.removes = word[0] == '-';
    next.index = commands.size();
    commands.push_back(next);
    words.push_back(word);
  }
  std::string marked;
  for (const auto& burst : bursts_of(commands)) {
    marked += "|";
    for (const UserCommand& command : burst) marked += words[command.index];
  }
  return marked;
}

TEST(ChangeBursts, OneCallOfAClientIsOneBurst) {
  EXPECT_EQ(with_burst_marks(""), "");
  EXPECT_EQ(with_burst_marks("+net +key +db . . +web -db -web -key -net"), "|+net+key+db+web|-db-web-key-net");
  EXPECT_EQ(with_burst_marks("-db -key -net +net +key +db"), "|-db-key-net|+net+key+db");
  EXPECT_EQ(with_burst_marks("-old +key +db +web"), "|-old+key+db+web") << "--prune";
}

TEST(ChangeBursts, APauseOrAnotherUserBeginsOne) {
  EXPECT_EQ(with_burst_marks("+db ... +web @bob +cache"), "|+db|+web|+cache");
}

TEST(ChangeBursts, AnObjectThatChangesTwiceDividesAtTheLongestPause) {
  EXPECT_EQ(with_burst_marks("+db +web . +db"), "|+db+web|+db");
  EXPECT_EQ(with_burst_marks("+web . +db +web"), "|+web|+db+web");
  EXPECT_EQ(with_burst_marks("+db +web . +web +db"), "|+db+web|+web+db");
}

}  // namespace
}  // namespace skein::plan
