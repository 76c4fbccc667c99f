// RoleMachine: decides every change of a node's role in a swarm (docs/dev/design/role.md). Pure.
//
// Inputs are requests, news and the results of effects. After each input, take_output() has the next effect, answers
// and lines for the daemon's log. Every input returns at once, also while an effect is being carried out.
// Invariants: at most one effect is outstanding. One change runs at a time, and requests wait for it in order. Every
// request is answered once. Effects come in an order that lets the process die between any two of them.
// The machine sees no secret: arguments such as tokens and keys stay with the caller, under the request's id.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "actors/plan/node/role_effect.h"
#include "actors/plan/node/role_status.h"

namespace skein::plan {

inline constexpr std::int64_t kRoleRetryMs = 5'000;

struct RoleRequest {
  enum class Kind : unsigned char {
    start,  // the first request: continues with what the folder holds
    init,
    join,
    leave,
    unlock,
    restore,
    reconnect,
    follow_address,  // does nothing if a change is running
    retire,          // a manager may store a worker's `certificate` only after this has succeeded
    shut_down,       // waits for the running change; later requests are refused
  };
  Kind kind = Kind::start;
  std::uint64_t id = 0;
  bool force = false;          // --force-new-cluster of init, --force of leave
  std::string asked_by = {};   // of leave, for the daemon's log
  Certified certificate = {};  // of retire
};

struct RoleAnswer {
  std::uint64_t request = 0;
  Result<void> outcome;
  std::string node_id;
};

struct RoleLogLine {
  enum class Level : unsigned char { info, warning, error };
  Level level = Level::info;
  std::string text;
};

struct RoleOutput {
  std::vector<RoleLogLine> lines;
  std::vector<RoleAnswer> answers;
  std::optional<RoleEffect> effect;  // pass its result to finish()
  bool wants_retry = false;          // call retry() after kRoleRetryMs
};

class RoleMachine {
 public:
  RoleMachine() = default;
  RoleMachine(const RoleMachine&) = delete;
  RoleMachine& operator=(const RoleMachine&) = delete;

  void request(RoleRequest request);
  void finish(const EffectResult& result);  // REQUIRES an outstanding effect
  void on_news(const wire::SwarmNews& news);
  void set_certificate(const Certified& certificate);  // after it, or the roots, were replaced on disk
  void check_log();                                    // to be called now and then
  void retry();

  // For a restored manager (restore_rules.h). Whether it takes a call with this certificate.
  Result<void> admit_caller(const Certified& caller);
  // The results of asking the managers of the backup, and the machine that made it. True: ask again later.
  bool on_former_managers(const std::vector<std::string>& working);
  bool on_original(bool answers);

  RoleOutput take_output();
  RoleStatus status() const;
  Role role() const;

 private:
  using Kind = RoleEffect::Kind;
  using Level = RoleLogLine::Level;
  using OnResult = std::function<void(const EffectResult&)>;
  using Then = std::function<void(const Result<void>&)>;
  enum class Place : unsigned char { outside, locked, member };

  // role_machine.cpp: what runs next.
  void advance();
  void refuse_requests();  // those that wait, and later ones
  bool start_next();
  void begin_drill();
  void perform(RoleEffect effect, OnResult on_result);
  void perform_all(std::vector<Kind> kinds, const Then& then);  // until one fails
  RoleEffect effect(Kind kind) const;                           // with the current file and certificate
  void write(const NodeFile& file, const Then& then);
  void answer(std::uint64_t request, const Result<void>& outcome);
  void answer(const Result<void>& outcome);  // the request that is being served
  Then then_answer();
  void log(Level level, std::string text);

  // role_requests.cpp: one function for each request.
  void serve(const RoleRequest& request);
  void start();
  void found();
  void join();
  void restore();
  void unlock();
  void leave(const RoleRequest& request);
  void force_new_cluster();
  void confirm_restore(NodeFile next);
  void restart_alone(const NodeFile& next);
  void reconnect();
  void restart_with(const wire::ManagerAddress& manager);
  void follow_address();
  void shut_down();
  void abandon(const Refusal& why);

  // role_member.cpp: starting and stopping a member.
  void come_back(const Then& then);
  void resume(const Then& then);
  void start_member(LogStart start, const Then& then);
  void stop_member(const Then& then);
  void suspend(const Then& then);
  void restart(LogStart start, const Then& then);
  void mark_founded(const Then& then);
  void forget(const Then& then);

  // role_manager.cpp: the manager half follows the certificate.
  bool follow_role();
  void store_news();
  void inspect();
  void promote();
  void start_managing(LogStart start, const Then& then);
  void open_log(const Then& then);
  void run_manager(LogStart start, const Then& then);
  void end_managing(const Certified& as_of, const Then& then);
  void drop_log(bool keep, const Then& then);

  RoleOutput output_;
  OnResult on_result_;          // of the outstanding effect
  std::optional<Role> change_;  // that is running
  std::uint64_t serving_ = 0;   // id of its request
  std::deque<RoleRequest> waiting_;
  std::optional<RoleRequest> retire_;
  bool ending_ = false;
  bool stopped_ = false;

  Place place_ = Place::outside;
  MemberStatus member_;
  std::optional<MemberStatus> suspended_;  // member_ before a restart, until one succeeds
  Certified certificate_;
  bool running_ = false;      // the agent half and its watches
  bool managing_ = false;     // the manager half
  bool retired_ = false;      // the log is gone, and the manager's certificate is about to be replaced
  bool unsaved_ = false;      // member_.file differs from the disk
  bool drill_due_ = false;    // an unconfirmed restore has become a drill, and its tasks are not isolated
  bool inspect_due_ = false;  // the log or the certificate may have changed
  bool retry_due_ = false;    // a promotion has failed, and waits for retry()
};

}  // namespace skein::plan
