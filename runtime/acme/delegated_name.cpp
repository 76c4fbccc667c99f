#include "runtime/acme/delegated_name.h"

#define HAVE_STDBOOL_H  // otherwise ldns defines `bool` as a macro
#include <ldns/ldns.h>

#include <cstdlib>
#include <memory>
#include <utility>

#include "events/base/text.h"

namespace skein::acme {
namespace {

constexpr int kAliasesMax = 8;
constexpr timeval kAliasAnswerTime{2, 0};

// Empty: it has none, or one that a program could take for an option.
std::string alias_of(const ldns_resolver* resolver, const std::string& name) {
  const std::unique_ptr<ldns_rdf, void (*)(ldns_rdf*)> asked{::ldns_dname_new_frm_str(name.c_str()),
                                                             ::ldns_rdf_deep_free};
  if (!asked) return {};
  const std::unique_ptr<ldns_pkt, void (*)(ldns_pkt*)> answer{
      ::ldns_resolver_query(resolver, asked.get(), LDNS_RR_TYPE_CNAME, LDNS_RR_CLASS_IN, LDNS_RD), ::ldns_pkt_free};
  const ldns_rr* const record = answer ? ::ldns_rr_list_rr(::ldns_pkt_answer(answer.get()), 0) : nullptr;
  if (record == nullptr || ::ldns_rr_get_type(record) != LDNS_RR_TYPE_CNAME) return {};
  const std::unique_ptr<char, void (*)(void*)> text{::ldns_rdf2str(::ldns_rr_rdf(record, 0)), std::free};
  return text && *text != '-' && is_alphanumeric_or(text.get(), "-_.") ? text.get() : "";
}

}  // namespace

std::string delegated_name(const std::string& name) {
  ldns_resolver* made = nullptr;
  if (::ldns_resolver_new_frm_file(&made, nullptr) != LDNS_STATUS_OK) return name;
  const std::unique_ptr<ldns_resolver, void (*)(ldns_resolver*)> resolver{made, ::ldns_resolver_deep_free};
  ::ldns_resolver_set_timeout(made, kAliasAnswerTime);
  std::string alias = alias_of(made, name);
  if (alias.empty() || alias == alias_of(made, "_skein" + name)) return name;
  std::string last;
  for (int count = 0; count < kAliasesMax && !alias.empty(); ++count)
    last = std::exchange(alias, alias_of(made, alias));
  return last;
}

}  // namespace skein::acme
