#include "tests/actors/test_role.h"

#include <caf/typed_event_based_actor.hpp>
#include <utility>

#include "events/base/epoch.h"
#include "events/raft/membership.h"
#include "events/raft/succession.h"
#include "events/views/certified_role.h"
#include "tests/actors/test_host.h"

namespace skein::test {
namespace {

constexpr std::chrono::milliseconds kCertificateWait{5'000};
constexpr std::uint64_t kStartRequest = 1, kRetireRequest = 2;

bool is_new_log(const EventLog& log) { return log.last() == LogIndex{} && log.hard_state().membership.empty(); }

}  // namespace

// The test submits the founding command itself.
void TestRole::start(plan::LogStart start) {
  using Asked = plan::RoleRequest::Kind;
  start_ = start;
  machine_.request({start == plan::LogStart::found ? Asked::init : Asked::start, kStartRequest});
  for (take_output(); effect_;) finish_effect();
  start_ = plan::LogStart::resume;
}

void TestRole::on_news(const wire::SwarmNews& news) {
  if (news.has_role()) {
    host_.wished = news.role();
    leader_term_ = Term{news.term()};
  }
  machine_.on_news(news);
  take_output();
}

void TestRole::pass(std::chrono::milliseconds now) {
  now_ = now;
  while (effect_ && effect_due_ <= now && host_.given_up.empty()) finish_effect();
  if (host_.given_up.empty()) renew();
}

// ---- effects -------------------------------------------------------------------------------------------------------

void TestRole::take_output() {
  plan::RoleOutput output = machine_.take_output();
  CHECK(!output.wants_retry, "no effect fails here");
  if (output.effect) {
    effect_ = std::move(output.effect);
    const bool changes = machine_.role() == plan::Role::promoting || machine_.role() == plan::Role::demoting;
    const bool is_slow = effect_->kind == Kind::open_log || effect_->kind == Kind::stop_manager;
    effect_due_ = now_ + (changes && is_slow ? drawn_time() : std::chrono::milliseconds{changes ? rng_.below(3) : 0});
    if (effect_->kind == Kind::stop_manager) caf::anon_send(host_.manager().log_actor, HandOver{});
  }
  for (const plan::RoleAnswer& answer : output.answers) {
    CHECK(answer.outcome || answer.request == kRetireRequest, "the host does not start");
    if (answer.request != kRetireRequest) continue;
    const plan::Certified certificate = *std::exchange(retiring_, std::nullopt);
    if (answer.outcome) store(certificate);
  }
}

void TestRole::finish_effect() {
  machine_.finish(perform(*std::exchange(effect_, std::nullopt)));
  take_output();
}

plan::EffectResult TestRole::perform(const plan::RoleEffect& effect) {
  plan::EffectResult result;
  switch (effect.kind) {
    case Kind::read_folder:
    case Kind::read_node_file:
      result.file.emplace().node_id = host_.id();
      result.file->managers = host_.managers;
      result.file->restored = start_ == plan::LogStart::found_anew;
      break;
    case Kind::write_node_file:
      host_.managers = effect.file.managers;
      break;
    case Kind::start_agent:
      host_.start_agent();
      result.certificate = {host_.role, host_.certified_term, {}};
      break;
    case Kind::open_log:
      if (is_new_log(*host_.log) && host_.log->hard_state().term < effect.certificate.term)
        host_.replace_log(effect.certificate.term);
      [[fallthrough]];
    case Kind::inspect_log:
      result.log = inspect(effect.certificate);
      break;
    case Kind::start_manager:
      host_.start_manager(effect.start);
      break;
    case Kind::stop_manager:
      host_.stop_manager();
      break;
    case Kind::keep_log_aside:
    case Kind::remove_log:
      host_.replace_log({});
      break;
    default:  // a test host has no sockets, keys or other files
      break;
  }
  return result;
}

// As runtime/swarm/swarm_log.h.
plan::LogFacts TestRole::inspect(const plan::Certified& certificate) const {
  const HardState state = host_.log->hard_state();
  return {.left_behind = !is_new_log(*host_.log) && epoch_of(state.term) < epoch_of(certificate.term),
          .replaced = raft::Succession::parse(state.membership).replaced_in() != Term{},
          .has_member = raft::is_member_since(state.membership, certificate.index, host_.id())};
}

// Mostly it is done at once; a machine may also be busy, and a leader takes up to two seconds to hand over.
std::chrono::milliseconds TestRole::drawn_time() {
  return std::chrono::milliseconds{rng_.below(rng_.below(5) == 0 ? 2'000 : 50)};
}

// ---- certificates --------------------------------------------------------------------------------------------------

void TestRole::renew() {
  if (answer_ && *answer_) {
    const plan::Certified certificate = **std::exchange(answer_, nullptr);
    ask_due_.reset();
    if (certificate.role == MANAGER || host_.role == WORKER) return store(certificate);
    retiring_ = certificate;
    machine_.request({.kind = plan::RoleRequest::Kind::retire, .id = kRetireRequest, .certificate = certificate});
    return take_output();
  }
  const bool is_due =
      host_.wished && (*host_.wished != host_.role || epoch_of(leader_term_) > epoch_of(host_.certified_term));
  if (!is_due || retiring_) return ask_due_.reset();
  if (!ask_due_) ask_due_ = now_ + drawn_time();
  if (now_ >= *ask_due_) ask();
}

void TestRole::ask() {
  answer_.reset();
  TestHost* const manager = find_(host_, rng_);
  ask_due_ = now_ + (manager != nullptr ? kCertificateWait : drawn_time());
  if (manager == nullptr) return;
  answer_ = std::make_shared<std::optional<plan::Certified>>();
  const auto read = [answer = answer_, id = host_.id()](const View& view) {
    if (const NodePtr node = view.node(id))
      *answer = plan::Certified{certified_role(view, *node), view.term(), view.index()};
  };
  caf::anon_send(manager->manager().log_actor,
                 AskBarrier{[read, from = manager->manager().view](const Result<void>& fresh) {
                   if (fresh) caf::anon_send(from, ReadView{read});
                 }});
}

void TestRole::store(const plan::Certified& certificate) {
  host_.role = certificate.role;
  host_.certified_term = certificate.term;
  machine_.set_certificate(certificate);
  take_output();
}

}  // namespace skein::test
