// CertifierFacts: the part of the state that decides about certificates, indexed by host.
//
// A change costs time for the hosts that it concerns, not for all. Pure; one owner.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "events/views/view.h"

namespace skein::plan {

using SiteCertificatePtr = StatePtr<SiteCertificate>;

// What the routes of one host ask for.
struct WantedHost {
  std::vector<std::string> services;  // names, sorted; none: no route needs a certificate for it
  std::string stack;                  // of the oldest of them
  std::string secret_name;            // as the oldest route that names one has it; empty: none does
  FilePtr secret;                     // null: it does not exist
  std::string other_secret;           // a different one that another route names
};

class CertifierFacts {
 public:
  void follow(const Change& change);
  std::set<std::string> take_changed_hosts();

  const Cluster& cluster() const { return *cluster_; }  // without an id until it is founded
  const HttpAuthority& authority() const { return authority_->http_authority(); }
  WantedHost wanted(const std::string& host) const;
  SiteCertificatePtr certificate(const std::string& host) const;  // null: none; likewise below
  SiteCertificatePtr certificate_with_id(const std::string& id) const;
  FilePtr secret(const std::string& name) const;
  FilePtr config(const std::string& name) const;
  const std::map<std::string, SiteCertificatePtr>& certificates() const { return certificates_; }  // by host
  std::vector<std::string> entry_addresses(std::size_t most) const;  // HOST:PORT for HTTP, of those that are ready

 private:
  struct Use {
    ServicePtr service;
    std::vector<std::string> secrets;  // as typed in its routes for the host
  };
  struct Routed {
    std::uint64_t spec_version = 0;
    std::set<std::string> hosts;
    std::set<std::string> secret_names;  // all under which its secrets are looked for
  };

  void follow_service(const ServicePtr& service, bool removed);
  void forget_service(const std::string& id);
  void follow_file(const FilePtr& file, bool secret, bool removed);
  void follow_certificate(const SiteCertificatePtr& certificate, bool removed);

  ClusterPtr cluster_ = std::make_shared<const Cluster>();
  StatePtr<RouteAuthority> authority_ = std::make_shared<const RouteAuthority>();
  std::map<std::string, NodePtr> nodes_;                    // by id
  std::map<std::string, FilePtr> secrets_, configs_;        // by name
  std::map<std::string, SiteCertificatePtr> certificates_;  // by host
  std::map<std::string, Routed> routed_;                    // by service id
  std::map<std::string, std::map<std::string, Use>> uses_;  // by host, then by service id
  std::map<std::string, std::set<std::string>> readers_;    // service ids, by the name of a secret
  std::set<std::string> changed_;                           // hosts
};

}  // namespace skein::plan
