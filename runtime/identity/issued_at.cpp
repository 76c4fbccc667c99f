#include "runtime/identity/issued_at.h"

#include <openssl/asn1.h>
#include <openssl/err.h>
#include <openssl/objects.h>
#include <openssl/x509.h>

#include <string>
#include <string_view>

#include "events/base/text.h"
#include "runtime/identity/openssl.h"

namespace skein {
namespace {

using openssl::Owned;

// An OID that needs no registration, because it is made from a random UUID (X.667).
Owned<ASN1_OBJECT> our_extension() {
  return Owned<ASN1_OBJECT>{OBJ_txt2obj("2.25.245332842942646750164198447516388577460", 1)};
}

// "<term> <index>"
IssuedAt parse_issued(std::string_view text) {
  const std::size_t space = text.find(' ');
  if (space == text.npos) return {};
  const auto term = parse_number<std::uint64_t>(text.substr(0, space)),
             index = parse_number<std::uint64_t>(text.substr(space + 1));
  return term && index ? IssuedAt{Term{*term}, LogIndex{*index}} : IssuedAt{};
}

}  // namespace

bool add_issued_at(X509* certificate, const IssuedAt& at) {
  if (!at.noted()) return true;
  const std::string text = std::to_string(at.term.value()) + " " + std::to_string(at.index.value());
  const Owned<ASN1_STRING> inner{ASN1_STRING_type_new(V_ASN1_UTF8STRING)};
  const Owned<ASN1_STRING> outer{ASN1_STRING_type_new(V_ASN1_OCTET_STRING)};
  const Owned<ASN1_OBJECT> name = our_extension();
  if (!inner || !outer || !name || ASN1_STRING_set(inner.get(), text.data(), static_cast<int>(text.size())) != 1)
    return false;
  unsigned char* der = nullptr;
  const int size = i2d_ASN1_UTF8STRING(inner.get(), &der);
  if (size <= 0) return false;
  ASN1_STRING_set0(outer.get(), der, size);
  const Owned<X509_EXTENSION> extension{X509_EXTENSION_create_by_OBJ(nullptr, name.get(), 0, outer.get())};
  return extension && X509_add_ext(certificate, extension.get(), -1) == 1;
}

IssuedAt read_issued_at(const X509* certificate) {
  const Owned<ASN1_OBJECT> name = our_extension();
  const int at = name ? X509_get_ext_by_OBJ(certificate, name.get(), -1) : -1;
  if (at < 0) return {};
  const ASN1_OCTET_STRING* const value = X509_EXTENSION_get_data(X509_get_ext(certificate, at));
  const unsigned char* der = ASN1_STRING_get0_data(value);
  const Owned<ASN1_STRING> text{d2i_ASN1_UTF8STRING(nullptr, &der, ASN1_STRING_length(value))};
  ERR_clear_error();
  if (!text) return {};
  return parse_issued({reinterpret_cast<const char*>(ASN1_STRING_get0_data(text.get())),
                       static_cast<std::size_t>(ASN1_STRING_length(text.get()))});
}

}  // namespace skein
