// AcmeSettings: the cluster's settings `acme.*`, with the secret and the config that they name. Pure.
#pragma once
#include <functional>
#include <string>

#include "actors/plan/certificate/certifier_facts.h"
#include "actors/ports/certificate_ports.h"

namespace skein::plan {

using ReadPayload = std::function<Result<Payload>(const std::string& digest)>;

struct AcmeSettings {
  std::string directory;  // empty: no authority is named; likewise below
  std::string email;
  bool agrees = false;
  std::string dns_program;
  std::string dns_zones;
  std::string roots_name, binding_name;
  FilePtr roots, binding;  // null: it does not exist
  std::string digest;      // CertificateProblem.settings: of the directory, a dot, and of the rest

  std::string dns_program_for(const std::string& host) const;  // empty: http-01 is used
};

AcmeSettings acme_settings_of(const CertifierFacts& facts);

// Refused, with what to mend: a file that the settings name is missing or malformed.
Result<AcmeLogin> acme_login(const AcmeSettings& settings, const HttpAuthority& authority, const ReadPayload& read);
Result<void> add_binding(const AcmeSettings& settings, const ReadPayload& read, AcmeLogin& login);

}  // namespace skein::plan
