// Access to an unknown field that carries encoded bytes. libprotobuf serialises such a field unchanged.
#pragma once
#include <google/protobuf/message.h>
#include <google/protobuf/unknown_field_set.h>

#include <string>

namespace skein {

// nullptr unless the message has exactly one unknown field, with this number and with bytes.
inline const std::string* only_unknown_field(const google::protobuf::Message& message, int number) {
  const google::protobuf::UnknownFieldSet& unknown = message.GetReflection()->GetUnknownFields(message);
  const bool is_there = unknown.field_count() == 1 && unknown.field(0).number() == number &&
                        unknown.field(0).type() == google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED;
  return is_there ? &unknown.field(0).length_delimited() : nullptr;
}

}  // namespace skein
