#include "tools/skein/rehearsal/cluster_copy.h"

#include <spdlog/spdlog.h>

#include <utility>

#include "actors/rehearsal/rehearsal.h"
#include "events/base/ids.h"
#include "events/domain/settings.h"
#include "runtime/control/answer_pages.h"
#include "runtime/query/query_result.h"
#include "runtime/system/system_ports.h"
#include "tools/skein/rehearsal/real_contents.h"
#include "tools/skein/session.h"

namespace skein::cli {

struct ClusterCopy::State {
  Source source;
  ControlClient* real = nullptr;
  Rehearsal::Compare compare;
  bool takes_versions = false;
  SystemClock clock;
  SystemRng rng;
  std::unique_ptr<Rehearsal> rehearsal;
};

ClusterCopy::ClusterCopy(std::unique_ptr<State> state) : state_{std::move(state)} {}
ClusterCopy::~ClusterCopy() = default;

Result<std::unique_ptr<ClusterCopy>> ClusterCopy::take(Session& session) {
  const auto node = session.client->node_state();
  if (!node) return node.refusal();
  auto snapshot = session.client->copy_state({});
  if (!snapshot) return snapshot.refusal();
  spdlog::set_level(spdlog::level::off);  // hides the log of the copy's actors
  auto state = std::make_unique<State>();
  state->real = session.client.get();
  state->compare = compare_by(*session.client);
  state->takes_versions = settings::is_on(snapshot->cluster().spec(), settings::kSecretsVersions);
  state->source = {LogIndex{snapshot->index()}, WallTime{snapshot->at_ns()}};
  auto rehearsal =
      Rehearsal::start({std::make_shared<const Snapshot>(*std::move(snapshot)), node->node_id(), &state->clock,
                        [] { return std::make_unique<SystemRng>(); }, [](const Refusal&) {}});
  if (!rehearsal) return rehearsal.refusal();
  state->rehearsal = std::move(*rehearsal);
  return std::unique_ptr<ClusterCopy>{new ClusterCopy{std::move(state)}};
}

void ClusterCopy::read(const std::function<void(const View&)>& reader) const {
  state_->rehearsal->gateway()->read(reader);
}

const ClusterCopy::Source& ClusterCopy::taken_at() const { return state_->source; }

ClusterAccess ClusterCopy::access() const { return access(true); }
ClusterAccess ClusterCopy::access_without_comparing() const { return access(false); }

ClusterAccess ClusterCopy::access(bool compares) const {
  State& state = *state_;
  const auto ask = [&state](const control::Question& question) -> Result<control::Answer> {
    QueryResult result;
    state.rehearsal->gateway()->read([&](const View& view) { result = select(view, question); });
    control::Answer whole;
    AnswerPages pages{{}, [&whole](const control::Answer& page) { return whole.MergeFrom(page), true; }};
    pages.write(result);
    pages.finish();
    return whole;
  };
  const Rehearsal::Compare assume = [&state](const auto&...) -> Result<bool> { return !state.takes_versions; };
  const auto submit = [&state, compare = compares ? state.compare : assume](Command command) -> Result<Outcome> {
    if (auto may = state.real->check_rules(command); !may) return may.refusal();
    if (auto known = state.rehearsal->learn_contents(command, compare); !known) return known.refusal();
    command.set_id(random_id(state.rng));
    Outcome outcome = state.rehearsal->gateway()->submit(std::move(command), {});
    if (outcome.code() != 0) return Refusal{static_cast<Errc>(outcome.code()), outcome.text()};
    return outcome;
  };
  return {ask, submit};
}

}  // namespace skein::cli
