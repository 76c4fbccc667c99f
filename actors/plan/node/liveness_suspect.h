// Suspect: a machine that one of its watchers finds silent, and the leader's decision about it.
//
// The leader decides in rounds. In each one it asks some nodes (witnesses), its own among them, to probe the machine,
// and asks the suspect's own daemon to send a message:
//   well     a witness got an answer, or the daemon sent a message. If others still find it silent, or if too few have
//            reported, another round follows after a pause, which doubles each time
//   silent   no witness got an answer, and at least Jury::enough have reported that within kAnswerTime_ns. Its tasks
//            get no new connections until a witness gets an answer
//   gone     silent for kGoneAfter_ns: its tasks are replaced on other nodes
// While most machines are silent (Jury::many), none becomes `gone`: the leader has probably lost its own network, and
// missed heartbeats (liveness.h) decide. If look() is called too late, the decision is postponed, because reports may
// still be unread.
// Pure. Sources: SWIM (indirect probes); Lifeguard (Dadgar, Phillips, Currey 2018).
#pragma once
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace skein::plan {

struct Jury {
  std::size_t enough = 2;   // witnesses that must find it silent
  std::size_t at_once = 3;  // this many end the round early, if it was never cleared
  bool many = false;        // most machines are silent at once
};

class Suspect {
 public:
  static constexpr std::int64_t kAnswerTime_ns = 450'000'000;   // a witness needs 300 ms for its questions
  static constexpr std::int64_t kGoneAfter_ns = 1'800'000'000;  // a round trip of 1.5 s is slow, not lost
  static constexpr std::int64_t kLate_ns = 100'000'000;
  static constexpr std::int64_t kRoundMin_ns = 500'000'000;  // from one round to the next, whatever watchers report
  static constexpr std::int64_t kPauseMin_ns = 50'000'000;   // after a round with too few reports
  static constexpr std::int64_t kPauseCleared_ns = 1'000'000'000;
  static constexpr std::int64_t kPauseMax_ns = 30'000'000'000;

  enum class State : unsigned char { well, silent, gone };

  // `since_ns`: when the first probe without an answer was sent.
  Suspect(std::int64_t since_ns, std::int64_t now_ns) : since_ns_{since_ns}, round_at_ns_{now_ns} {}

  bool wants_round(std::int64_t now_ns) const { return !asking_ && state_ == State::well && now_ns >= round_at_ns_; }
  void begin_round(std::set<std::string> asked, std::int64_t now_ns);

  // A report of a witness, whether it was asked or not. It is valid until that witness reports otherwise or is lost.
  void found_silent(const std::string& witness, std::int64_t since_ns, std::int64_t now_ns);
  void found_well(const std::string& witness, std::int64_t now_ns);
  void spoke(std::int64_t now_ns);  // its own daemon sent the message that it was asked for
  void lost(const std::string& witness);

  std::optional<State> look(std::int64_t now_ns, const Jury& jury);  // the new state, if it has changed
  std::int64_t look_at_ns() const;                                   // when to call look() again; 0: not needed

  State state() const { return state_; }
  bool over() const { return state_ == State::well && !asking_ && silent_.empty(); }
  std::size_t rounds() const { return rounds_; }
  const std::set<std::string>& silent_to() const { return silent_; }

 private:
  void rest(std::int64_t now_ns);
  void clear(std::int64_t now_ns);
  void conclude(std::int64_t now_ns, const Jury& jury);
  void give_up(std::int64_t now_ns, const Jury& jury);

  State state_ = State::well;
  State told_ = State::well;
  std::int64_t since_ns_;
  std::int64_t round_at_ns_;  // start of the next round, while none is in progress
  std::int64_t begun_ns_ = 0;
  std::int64_t due_ns_ = 0;  // end of the current round; when it is silent, the time at which it may be gone
  std::int64_t pause_ns_ = kPauseMin_ns;
  std::size_t rounds_ = 0;
  bool asking_ = false;  // a round is in progress
  bool was_cleared_ = false;
  std::set<std::string> waiting_;  // witnesses that have not reported in this round
  std::set<std::string> silent_;   // witnesses that find it silent
};

}  // namespace skein::plan
