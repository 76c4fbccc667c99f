#include "actors/plan/certificate/acme_settings.h"

#include <fmt/format.h>
#include <xxhash.h>

#include <sstream>
#include <string_view>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/text_encoding.h"
#include "events/base/text_file.h"
#include "events/domain/settings.h"

namespace skein::plan {
namespace {

std::string short_digest(const std::string& text) { return fmt::format("{:x}", XXH3_64bits(text.data(), text.size())); }

Result<std::string> text_of_named_file(std::string_view setting, const char* kind, const std::string& name,
                                       const FilePtr& file, const ReadPayload& read) {
  const std::string subject = fmt::format("the {} {}, which the setting {} names,", kind, name, setting);
  if (!file) return invalid(subject + " does not exist");
  const Result<Payload> payload = read(file->spec().payload());
  if (!payload) return invalid(subject + " cannot be read");
  Result<std::string> text = decoded_text(payload->data());
  if (!text) return invalid(subject + " is not text");
  return text;
}

}  // namespace

std::string AcmeSettings::dns_program_for(const std::string& host) const {
  if (dns_zones.empty()) return dns_program;
  std::istringstream zones{dns_zones};
  for (std::string zone; std::getline(zones, zone, ',');) {
    const std::string suffix = "." + lower_case(trimmed(zone));
    if (("." + host).ends_with(suffix) || ("." + host + ".").ends_with(suffix)) return dns_program;
  }
  return {};
}

AcmeSettings acme_settings_of(const CertifierFacts& facts) {
  const auto value = [&spec = facts.cluster().spec()](std::string_view name) {
    return settings::is_on(spec, name) ? std::string{settings::value_of(spec, name)} : std::string{};
  };
  AcmeSettings out;
  out.directory = value(settings::kAcmeDirectory);
  if (out.directory.empty()) return out;
  out.email = value(settings::kAcmeEmail);
  out.agrees = !value(settings::kAcmeAgreeTos).empty();
  out.dns_program = value(settings::kAcmeDns);
  out.dns_zones = value(settings::kAcmeDnsZones);
  out.roots_name = value(settings::kAcmeRoots);
  out.binding_name = value(settings::kAcmeBinding);
  out.roots = facts.config(out.roots_name);
  out.binding = facts.secret(out.binding_name);
  const auto content = [](const FilePtr& file) { return file ? hex(file->spec().payload()) : std::string{}; };
  out.digest =
      short_digest(out.directory) + "." +
      short_digest(fmt::format("{}\n{}\n{}\n{}\n{}\n{}\n{}\n{}", out.email, out.agrees, out.dns_program, out.dns_zones,
                               out.roots_name, out.binding_name, content(out.roots), content(out.binding)));
  return out;
}

Result<AcmeLogin> acme_login(const AcmeSettings& settings, const HttpAuthority& authority, const ReadPayload& read) {
  const Result<Payload> key = read(authority.account_key_payload());
  if (!key) return Refusal{Errc::fault, "the key of the account cannot be read: " + key.refusal().text};
  AcmeLogin login{settings.directory, {}, key->data(), authority.account().url(), settings.email,
                  settings.agrees,    {}, {}};
  if (settings.roots_name.empty()) return login;
  Result<std::string> roots =
      text_of_named_file(settings::kAcmeRoots, "config", settings.roots_name, settings.roots, read);
  if (!roots) return roots.refusal();
  if (roots->find("-----BEGIN CERTIFICATE-----") == std::string::npos)
    return invalid("the config " + settings.roots_name + " must hold the authority's root certificate in PEM");
  login.roots = std::move(*roots);
  return login;
}

Result<void> add_binding(const AcmeSettings& settings, const ReadPayload& read, AcmeLogin& login) {
  if (settings.binding_name.empty()) return {};
  const Result<std::string> text =
      text_of_named_file(settings::kAcmeBinding, "secret", settings.binding_name, settings.binding, read);
  if (!text) return text.refusal();
  std::istringstream words{*text};
  std::string id, encoded, more;
  words >> id >> encoded >> more;
  const std::optional<std::string> key = from_base64url(encoded);
  if (!key || key->empty() || !more.empty()) {
    return invalid("the secret " + settings.binding_name +
                   " must hold two words that the authority has given you: the key id, and the HMAC key in base64");
  }
  login.binding_id = std::move(id);
  login.binding_key = *key;
  return {};
}

}  // namespace skein::plan
