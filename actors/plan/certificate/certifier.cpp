#include "actors/plan/certificate/certifier.h"

#include <algorithm>

#include "events/base/ids.h"
#include "events/domain/certificate.h"
#include "events/domain/stamp.h"

namespace skein::plan {
namespace {

constexpr std::int64_t kRouteRootMargin_ns = 100 * 24 * kAcmeHour_ns;  // more than the lifetime of what it signs
constexpr std::int64_t kSecretRecheck_ns = 10 * kAcmeMinute_ns;        // its certificate may become valid

google::protobuf::RepeatedPtrField<Label> labels_for(const WantedHost& wanted) {
  google::protobuf::RepeatedPtrField<Label> labels;
  if (wanted.stack.empty()) return labels;
  Label& label = *labels.Add();
  label.set_key("com.docker.stack.namespace");
  label.set_value(wanted.stack);
  return labels;
}

}  // namespace

void Certifier::follow(const Change& change) {
  if (const auto* state = std::get_if<SiteCertificatePtr>(&change.state); state && now_.ns == 0)  // of the seed
    ordered_.insert((*state)->ordered_ns().begin(), (*state)->ordered_ns().end());
  facts_.follow(change);
  settings_stale_ |= change.kind == Aggregate::cluster || change.kind == Aggregate::route_authority ||
                     change.kind == Aggregate::secret || change.kind == Aggregate::config;
}

void Certifier::follow_settings() {
  if (!std::exchange(settings_stale_, false)) return;
  AcmeSettings settings = acme_settings_of(facts_);
  if (settings.digest != settings_.digest) {
    running_.clear();
    windows_.clear();
    account_ticket_ = 0;
    account_answer_.reset();
  }
  settings_ = std::move(settings);
  const HttpAuthority& authority = facts_.authority();
  if (!settings_.directory.empty() || authority.account().has_problem()) due_.insert("");
  std::string seen = settings_.digest + authority.root_key_payload() + authority.account().url();
  if (seen == authority_seen_) return;
  authority_seen_ = std::move(seen);
  for (const auto& [host, state] : facts_.certificates()) due_.insert(host);
}

void Certifier::wake_at(const std::string& host, std::int64_t at_ns) {
  const auto [wake, is_new] = wakes_.try_emplace(host, at_ns);
  if (!is_new && wake->second <= at_ns) return;
  timers_.erase({wake->second, host});
  wake->second = at_ns;
  timers_.emplace(at_ns, host);
}

Certifier::Step Certifier::step(WallTime now) {
  now_ = now;
  decided_.clear();
  if (facts_.cluster().id().empty()) return {};
  follow_settings();
  due_.merge(facts_.take_changed_hosts());
  for (auto timer = timers_.begin(); timer != timers_.end() && timer->first <= now.ns; ++timer)
    due_.insert(timer->second);
  while (decided_.size() < kHostsPerStep) {
    const bool has_place = !waiting_.empty() && running_.size() < kAttemptsAtOnce;
    if (due_.empty() && has_place && (waiting_.begin()->first == 0 || paced_until() == 0))
      due_.insert(waiting_.extract(waiting_.begin()).value().second);
    if (due_.empty()) break;
    const std::string host = due_.extract(due_.begin()).value();
    if (const auto wake = wakes_.extract(host); !wake.empty()) timers_.erase({wake.mapped(), host});
    const std::size_t events = step_.decision.events.size();
    if (std::ranges::find(decided_, host) != decided_.end()) continue;  // its record makes it due again
    host.empty() ? look_at_account() : look_at(host);
    if (step_.decision.events.size() > events) decided_.push_back(host);
  }
  root_.reset();
  if (!timers_.empty()) step_.wake_ns = timers_.begin()->first;
  if (const std::int64_t paced_ns = waiting_.empty() ? 0 : paced_until(); paced_ns != 0)
    step_.wake_ns = step_.wake_ns == 0 ? paced_ns : std::min(step_.wake_ns, paced_ns);
  return std::exchange(step_, {});
}

void Certifier::undo() { due_.insert(decided_.begin(), decided_.end()); }

Result<Decision> Certifier::decide(const Command& command, WallTime now) {
  const bool renews = command.has_renew_certificate();
  const std::string& id =
      renews ? command.renew_certificate().certificate_id() : command.remove_certificate().certificate_id();
  const SiteCertificatePtr state = facts_.certificate_with_id(id);
  if (!state) return Refusal{Errc::not_found, "certificate " + id + " not found"};
  if (!renews) return certificate::decide(*state, command.remove_certificate());
  follow_settings();
  if (!state->secret_problem().empty()) return Refusal{Errc::conflict, state->secret_problem()};
  if (!settings_.directory.empty()) {
    if (std::string why = why_not_ordered(state->spec().name()); !why.empty())
      return Refusal{Errc::failed_precondition, std::move(why)};
    const std::int64_t imposed_ns =
        state->problem().imposed() ? retry_time(state->problem(), settings_.digest, now) : 0;
    const std::int64_t next_ns = std::max(imposed_ns, next_order_time(*state, settings_.digest, now));
    if (next_ns > now.ns) {
      return Refusal{Errc::exhausted, "the limits of the authority allow no order for " + state->spec().name() +
                                          " before " + rfc3339({next_ns}).substr(0, 19) + "Z"};
    }
    account_urged_ = true;
    due_.insert("");
  }
  return certificate::decide(*state, command.renew_certificate(), now);
}

Event& Certifier::add_event(const std::string& id) { return step_.decision.events.emplace_back(event_for(id)); }

void Certifier::look_at(const std::string& host) {
  const WantedHost wanted = facts_.wanted(host);
  SiteCertificatePtr state = facts_.certificate(host);
  if (wanted.services.empty()) return state ? look_at_unused(*state) : void(windows_.erase(host));
  const bool is_new = !state;
  if (is_new) {
    Event& event = add_event(random_id(parts_.rng));
    CertificateCreated& created = *event.mutable_certificate_created();
    created.mutable_spec()->set_name(host);
    *created.mutable_spec()->mutable_labels() = labels_for(wanted);
    created.mutable_services()->Add(wanted.services.begin(), wanted.services.end());
    auto first = std::make_shared<SiteCertificate>();
    certificate::evolve(*first, event, {});
    state = std::move(first);
  }
  note_use(*state, wanted);
  const Result<bool> from_secret = install_secret(*state, wanted);
  const bool signs = !(from_secret && *from_secret) && needs_own(*state, wanted);
  const Result<void> own = signs ? install_own(*state) : Result<void>{};
  if (!from_secret || !own) wake_at(host, now_.ns + kSecretRecheck_ns);
  if (is_new || (from_secret && *from_secret) || (signs && own)) return;  // the rest needs the state after this record
  for (const std::int64_t at_ns : {state->renew_ns(), state->facts().not_after_ns()})
    if (at_ns > now_.ns) wake_at(host, at_ns);

  CertificateNoted noted;
  if (!from_secret) noted.set_secret_problem(from_secret.refusal().text);
  const bool asks_authority = wanted.secret_name.empty() && !settings_.directory.empty();
  if (asks_authority) noted.set_warning(why_not_ordered(host));
  if (asks_authority && noted.warning().empty()) {
    noted.set_warning(look_at_order(*state));
  } else {
    end_order(*state);
    noted.set_clears_problem(state->has_problem());
  }
  if (from_secret && lacks_issuer(host, wanted))
    noted.set_warning("the secret " + wanted.secret_name +
                      " lacks the certificate of its issuer; clients that do not "
                      "trust that issuer directly refuse the host. Use the full chain");
  if (!wanted.other_secret.empty())
    noted.set_warning("its routes name two secrets; " + wanted.secret_name + " is used, " + wanted.other_secret +
                      " is not");
  if (!own) noted.set_warning("the cluster cannot sign a certificate: " + own.refusal().text);
  if (noted.clears_problem() || noted.secret_problem() != state->secret_problem() ||
      noted.warning() != state->warning())
    *add_event(state->id()).mutable_certificate_noted() = std::move(noted);
}

void Certifier::look_at_unused(const SiteCertificate& state) {
  if (!state.services().empty()) {
    end_order(state);
    *add_event(state.id()).mutable_certificate_use_changed()->mutable_labels() = state.spec().labels();
    return;
  }
  std::int64_t end_ns = state.unused_since_ns() + kAcmeHour_ns;
  if (state.facts().source() == CertificateFacts::AUTHORITY)
    end_ns = std::max(end_ns, std::min(state.unused_since_ns() + kUnusedKeep_ns, state.facts().not_after_ns()));
  if (now_.ns < end_ns) return wake_at(state.spec().name(), end_ns);
  Result<Decision> removal = certificate::decide(state, RemoveCertificate{});
  for (Event& event : removal->events) step_.decision.events.push_back(std::move(event));
}

void Certifier::note_use(const SiteCertificate& state, const WantedHost& wanted) {
  const auto labels = labels_for(wanted);
  if (std::ranges::equal(state.services(), wanted.services) && same_list(state.spec().labels(), labels)) return;
  CertificateUseChanged& changed = *add_event(state.id()).mutable_certificate_use_changed();
  changed.mutable_services()->Add(wanted.services.begin(), wanted.services.end());
  *changed.mutable_labels() = labels;
}

// False: no secret is named, or its certificate is in force already.
Result<bool> Certifier::install_secret(const SiteCertificate& state, const WantedHost& wanted) {
  if (wanted.secret_name.empty()) return false;
  const std::string subject = "the secret " + wanted.secret_name;
  if (!wanted.secret) return invalid(subject + " does not exist; create it with the private key and the chain in PEM");
  const std::string& content = wanted.secret->spec().payload();
  if (state.facts().source() == CertificateFacts::SECRET && state.facts().content() == content) return false;
  const Result<Payload> payload = parts_.read(content);
  if (!payload) return invalid(subject + " cannot be read");
  Result<RouteCertificatePem> pem = parts_.crypto.read(payload->data(), state.spec().name(), now_);
  if (!pem) return invalid(subject + " is not used: " + pem.refusal().text);
  pem->facts.set_source(CertificateFacts::SECRET);
  pem->facts.set_origin(wanted.secret_name);
  pem->facts.set_content(content);
  install(state, std::move(*pem));
  return true;
}

bool Certifier::lacks_issuer(const std::string& host, const WantedHost& wanted) const {
  if (!wanted.secret) return false;
  const Result<Payload> payload = parts_.read(wanted.secret->spec().payload());
  const Result<RouteCertificatePem> pem = payload ? parts_.crypto.read(payload->data(), host, now_) : payload.refusal();
  return pem && pem->lacks_issuer;
}

// A certificate that browsers trust is not given up while it is valid and a successor is expected.
bool Certifier::needs_own(const SiteCertificate& state, const WantedHost& wanted) const {
  if (state.pem_payload().empty()) return true;
  const CertificateFacts& facts = state.facts();
  const bool has_expired = facts.not_after_ns() <= now_.ns;
  const bool has_authority = !settings_.directory.empty() && why_not_ordered(state.spec().name()).empty();
  const bool is_asked_for = state.renewal_requested() && settings_.directory.empty();
  if (facts.source() == CertificateFacts::SECRET) return wanted.secret_name.empty() && (has_expired || !has_authority);
  if (facts.source() == CertificateFacts::AUTHORITY) return has_expired || is_asked_for;
  return is_asked_for || state.renew_ns() <= now_.ns || facts.not_before_ns() > now_.ns ||
         facts.content() != facts_.authority().root_key_payload();
}

Result<void> Certifier::load_root() {
  if (root_) return {};
  const HttpAuthority& authority = facts_.authority();
  if (authority.root_not_after_ns() > now_.ns + kRouteRootMargin_ns) {
    const Result<Payload> key = parts_.read(authority.root_key_payload());
    if (!key) return key.refusal();
    root_.emplace(RouteRootCa{authority.root_cert_pem(), key->data(), authority.root_not_after_ns()}, key->digest());
    return {};
  }
  Result<RouteRootCa> root = parts_.crypto.make_root(facts_.cluster().id(), now_);
  if (!root) return root.refusal();
  SiteRootCreated& created = *add_event(facts_.cluster().id()).mutable_site_root_created();
  created.set_cert_pem(root->cert_pem);
  created.set_key_payload(detach_into(step_.decision, root->key_pem, parts_.rng));
  created.set_not_after_ns(root->not_after_ns);
  root_.emplace(std::move(*root), created.key_payload());
  erase_payload(authority.root_key_payload(), step_.decision);
  return {};
}

Result<void> Certifier::install_own(const SiteCertificate& state) {
  if (Result<void> loaded = load_root(); !loaded) return loaded;
  const auto& [root, digest] = root_.value();
  Result<RouteCertificatePem> pem = parts_.crypto.sign(root, state.spec().name(), now_);
  if (!pem) return pem.refusal();
  pem->facts.set_source(CertificateFacts::CLUSTER);
  pem->facts.set_content(digest);
  install(state, std::move(*pem));
  return {};
}

void Certifier::install(const SiteCertificate& state, RouteCertificatePem pem) {
  CertificateInstalled& installed = *add_event(state.id()).mutable_certificate_installed();
  installed.set_pem_payload(detach_into(step_.decision, pem.pem, parts_.rng));
  if (pem.facts.source() != CertificateFacts::SECRET) installed.set_renew_ns(renewal_time(pem.facts, now_));
  *installed.mutable_facts() = std::move(pem.facts);
  erase_payload(state.pem_payload(), step_.decision);
}

}  // namespace skein::plan
