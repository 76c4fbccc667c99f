#include "actors/plan/certificate/certifier_facts.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "events/domain/entry_label.h"
#include "events/domain/file_versions.h"
#include "events/domain/spec/route_labels.h"

namespace skein::plan {
namespace {

template <class Ptr>
Ptr found_or_null(const std::map<std::string, Ptr>& all, const std::string& key) {
  const auto found = all.find(key);
  return found == all.end() ? nullptr : found->second;
}

}  // namespace

void CertifierFacts::follow(const Change& change) {
  if (change.kind == Aggregate::cluster) cluster_ = std::get<ClusterPtr>(change.state);
  if (change.kind == Aggregate::route_authority) authority_ = std::get<StatePtr<RouteAuthority>>(change.state);
  if (change.kind == Aggregate::node && change.removed) nodes_.erase(change.id);
  if (change.kind == Aggregate::node && !change.removed) nodes_[change.id] = std::get<NodePtr>(change.state);
  if (change.kind == Aggregate::service) follow_service(std::get<ServicePtr>(change.state), change.removed);
  if (change.kind == Aggregate::secret || change.kind == Aggregate::config)
    follow_file(std::get<FilePtr>(change.state), change.kind == Aggregate::secret, change.removed);
  if (change.kind == Aggregate::certificate)
    follow_certificate(std::get<SiteCertificatePtr>(change.state), change.removed);
}

std::set<std::string> CertifierFacts::take_changed_hosts() { return std::exchange(changed_, {}); }

void CertifierFacts::follow_service(const ServicePtr& service, bool removed) {
  const auto known = routed_.find(service->id());
  if (!removed && known != routed_.end() && known->second.spec_version == service->spec_version()) return;
  forget_service(service->id());
  if (removed || !route::has_routes(service->spec())) return;
  Routed& routed = routed_[service->id()];
  routed.spec_version = service->spec_version();
  for (const RouteSpec& route : route::routes_of(service->spec())) {
    if (route.https() == RouteSpec::OFF) continue;
    for (const std::string& host : route.hosts()) {
      Use& use = uses_[host][service->id()];
      use.service = service;
      if (!route.certificate().empty()) use.secrets.push_back(route.certificate());
      routed.hosts.insert(host);
      changed_.insert(host);
    }
    if (route.certificate().empty()) continue;
    for (const std::string& name : route::file_names(service->spec(), route.certificate())) {
      routed.secret_names.insert(name);
      readers_[name].insert(service->id());
    }
  }
}

void CertifierFacts::forget_service(const std::string& id) {
  const auto routed = routed_.extract(id);
  if (routed.empty()) return;
  const auto erase_from = [&](auto& index, const std::string& key) {
    index[key].erase(id);
    if (index[key].empty()) index.erase(key);
  };
  for (const std::string& host : routed.mapped().hosts) {
    erase_from(uses_, host);
    changed_.insert(host);
  }
  for (const std::string& name : routed.mapped().secret_names) erase_from(readers_, name);
}

void CertifierFacts::follow_file(const FilePtr& file, bool secret, bool removed) {
  std::map<std::string, FilePtr>& files = secret ? secrets_ : configs_;
  const std::string& name = file->spec().name();
  if (!removed) {
    files[name] = file;
  } else if (const FilePtr known = found_or_null(files, name); known && known->id() == file->id()) {
    files.erase(name);
  }
  const auto readers = secret ? readers_.find(name) : readers_.end();
  if (readers == readers_.end()) return;
  for (const std::string& id : readers->second) {
    const std::set<std::string>& hosts = routed_.at(id).hosts;
    changed_.insert(hosts.begin(), hosts.end());
  }
}

void CertifierFacts::follow_certificate(const SiteCertificatePtr& certificate, bool removed) {
  const std::string& host = certificate->spec().name();
  if (removed) certificates_.erase(host);
  if (!removed) certificates_[host] = certificate;
  changed_.insert(host);
}

WantedHost CertifierFacts::wanted(const std::string& host) const {
  WantedHost wanted;
  const auto found = uses_.find(host);
  if (found == uses_.end()) return wanted;
  std::vector<const Use*> uses;
  for (const auto& [id, use] : found->second) uses.push_back(&use);
  std::ranges::stable_sort(uses, {}, [](const Use* use) { return use->service->created_at_ns(); });
  wanted.stack = file_versions::stack_of(uses.front()->service->spec().labels());
  for (const Use* use : uses) {
    wanted.services.push_back(use->service->spec().name());
    for (const std::string& typed : use->secrets) {
      FilePtr file;
      for (const std::string& name : route::file_names(use->service->spec(), typed))
        if (!file) file = secret(name);
      const std::string& name = file ? file->spec().name() : typed;
      if (wanted.secret_name.empty()) std::tie(wanted.secret_name, wanted.secret) = std::tie(name, file);
      if (name != wanted.secret_name) wanted.other_secret = name;
    }
  }
  std::ranges::sort(wanted.services);
  return wanted;
}

SiteCertificatePtr CertifierFacts::certificate(const std::string& host) const {
  return found_or_null(certificates_, host);
}
FilePtr CertifierFacts::secret(const std::string& name) const { return found_or_null(secrets_, name); }
FilePtr CertifierFacts::config(const std::string& name) const { return found_or_null(configs_, name); }

SiteCertificatePtr CertifierFacts::certificate_with_id(const std::string& id) const {
  const auto found = std::ranges::find_if(certificates_, [&](const auto& each) { return each.second->id() == id; });
  return found == certificates_.end() ? nullptr : found->second;
}

std::vector<std::string> CertifierFacts::entry_addresses(std::size_t most) const {
  const bool labelled =
      std::ranges::any_of(nodes_, [](const auto& each) { return route::has_entry_label(each.second->spec()); });
  const route::EntryRule rule = route::entry_rule(cluster_->spec(), labelled);
  std::vector<std::string> addresses;
  for (const auto& [id, node] : nodes_) {
    if (addresses.size() == most) break;
    const std::string& addr = node->status().addr();
    if (node->status().state() != NodeStatus::READY || addr.empty() || !route::is_entry_node(*node, rule)) continue;
    addresses.push_back((addr.find(':') == std::string::npos ? addr : "[" + addr + "]") + ":80");
  }
  return addresses;
}

}  // namespace skein::plan
