// The secret that names the repository for backups (backup.h).
#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "events/base/ascii.h"
#include "events/base/text_encoding.h"
#include "events/base/text_file.h"
#include "events/domain/backup.h"

namespace skein::backup {
namespace {

constexpr auto kResticVariables = std::to_array<std::string_view>({"AWS_ACCESS_KEY_ID",
                                                                   "AWS_DEFAULT_REGION",
                                                                   "AWS_REGION",
                                                                   "AWS_SECRET_ACCESS_KEY",
                                                                   "AWS_SESSION_TOKEN",
                                                                   "AZURE_ACCOUNT_KEY",
                                                                   "AZURE_ACCOUNT_NAME",
                                                                   "AZURE_ACCOUNT_SAS",
                                                                   "AZURE_ENDPOINT_SUFFIX",
                                                                   "B2_ACCOUNT_ID",
                                                                   "B2_ACCOUNT_KEY",
                                                                   "GOOGLE_ACCESS_TOKEN",
                                                                   "GOOGLE_APPLICATION_CREDENTIALS",
                                                                   "GOOGLE_PROJECT_ID",
                                                                   "HTTPS_PROXY",
                                                                   "HTTP_PROXY",
                                                                   "NO_PROXY",
                                                                   "RESTIC_COMPRESSION",
                                                                   "RESTIC_PACK_SIZE",
                                                                   "RESTIC_PASSWORD",
                                                                   "RESTIC_REPOSITORY",
                                                                   "RESTIC_REST_PASSWORD",
                                                                   "RESTIC_REST_USERNAME",
                                                                   "SSL_CERT_FILE"});
constexpr auto kRemoteRepositories = std::to_array<std::string_view>({"azure:", "b2:", "gs:", "rest:", "s3:", "sftp:"});

// The text between the quotes. As in a shell, a backslash within double quotes protects only these: " \ $ `
Result<std::string> quoted_repository_value(std::string_view text) {
  const char quote = text.front();
  std::string value;
  for (std::size_t at = 1; at < text.size(); ++at) {
    if (text[at] == quote) {
      const std::string rest = trimmed(text.substr(at + 1));
      if (!rest.empty() && rest.front() != '#') return invalid("has text after its closing quote");
      return value;
    }
    const bool protects = quote == '"' && text[at] == '\\' && at + 1 < text.size() &&
                          std::string_view{"\"\\$`"}.find(text[at + 1]) != std::string_view::npos;
    if (protects) ++at;
    value += text[at];
  }
  return invalid("has no closing quote");
}

Result<std::string> repository_value(std::string_view text) {
  const std::string value = trimmed(text);
  if (value.starts_with('"') || value.starts_with('\'')) return quoted_repository_value(value);
  return trimmed(text.substr(0, std::min(text.find(" #"), text.find("\t#"))));
}

// A line that is not what it should be may be a password, so only names that look like restic's are shown.
Refusal unknown_repository_variable(const std::string& name) {
  constexpr auto kFamilies =
      std::to_array<std::string_view>({"AWS_", "AZURE_", "B2_", "GOOGLE_", "LD_", "OS_", "RCLONE_", "RESTIC_"});
  const bool is_shown = std::ranges::any_of(kFamilies, [&](std::string_view each) { return name.starts_with(each); }) &&
                        std::ranges::all_of(name, [](char c) { return is_alphanumeric(c) || c == '_'; });
  std::string text = "sets " + (is_shown ? name + ", which" : "a variable that") + " is not allowed; allowed are";
  for (const std::string_view each : kResticVariables) text += " " + std::string{each};
  return invalid(std::move(text));
}

Result<void> take_repository_line(std::string line, std::map<std::string, std::string>& values) {
  if (line.empty() || line.front() == '#') return {};
  if (std::ranges::any_of(line, [](unsigned char c) { return c < 0x20 && c != '\t'; }))
    return invalid("contains a control character");
  if (line.starts_with("export ") || line.starts_with("export\t")) line.erase(0, std::string_view{"export "}.size());
  const std::size_t equals = line.find('=');
  if (equals == std::string::npos) return invalid("is not of the form NAME=value");
  const std::string name = trimmed(std::string_view{line}.substr(0, equals));
  if (!is_allowed_variable(name)) return unknown_repository_variable(name);
  auto value = repository_value(std::string_view{line}.substr(equals + 1));
  if (!value) return value.refusal();
  if (!values.emplace(name, std::move(*value)).second) return invalid("sets " + name + " a second time");
  return {};
}

Result<void> check_repository_address(std::string_view address) {
  if (address.starts_with('/') || address.starts_with("local:/")) return {};
  // ssh would take such a host for an option.
  const std::string_view host = address.substr(0, address.find('/', std::string_view{"sftp://"}.size()));
  if (address.starts_with("sftp:") &&
      (host.starts_with("sftp:-") || host.starts_with("sftp://-") || host.find("@-") != std::string_view::npos))
    return invalid("the host in RESTIC_REPOSITORY begins with a hyphen");
  if (std::ranges::any_of(kRemoteRepositories, [&](std::string_view kind) { return address.starts_with(kind); }))
    return {};
  return invalid("RESTIC_REPOSITORY must be an absolute path, or begin with s3:, sftp:, rest:, b2:, azure: or gs:");
}

}  // namespace

std::vector<std::string> Repository::environment(const std::string& with_password) const {
  std::vector<std::string> all = variables;
  all.push_back("RESTIC_PASSWORD=" + with_password);
  return all;
}

Result<Repository> parse_repository(std::string_view text) {
  if (text.size() > kRepositoryBytesMax) return invalid("it is larger than 16 KiB");
  const auto decoded = decoded_text(text);
  if (!decoded) return invalid("it is not text in UTF-8 or UTF-16");
  std::map<std::string, std::string> values;
  std::string_view rest = *decoded;
  for (int number = 1; !rest.empty(); ++number) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    if (auto taken = take_repository_line(trimmed(without_blanks_before(line)), values); !taken)
      return invalid("line " + std::to_string(number) + " " + taken.refusal().text);
  }
  for (const char* needed : {"RESTIC_REPOSITORY", "RESTIC_PASSWORD"})
    if (values[needed].empty()) return invalid(std::string{"it has no value for "} + needed);
  if (auto valid = check_repository_address(values["RESTIC_REPOSITORY"]); !valid) return valid.refusal();
  Repository repository;
  repository.password = values["RESTIC_PASSWORD"];
  values.erase("RESTIC_PASSWORD");
  for (const auto& [name, value] : values)
    if (!value.empty()) repository.variables.push_back(name + "=" + value);
  return repository;
}

bool is_allowed_variable(std::string_view name) {
  return std::ranges::find(kResticVariables, name) != kResticVariables.end();
}

bool is_snapshot_id(std::string_view text) {
  return text.size() >= 8 && text.size() <= 64 &&
         std::ranges::all_of(text, [](char c) { return is_digit(c) || (c >= 'a' && c <= 'f'); });
}

}  // namespace skein::backup
