#include "events/domain/stored_fields.h"

namespace skein {

void copy_fields(const google::protobuf::Descriptor& fields, const google::protobuf::Message& from,
                 google::protobuf::Message& to, int except_number) {
  const google::protobuf::Reflection &read = *from.GetReflection(), &write = *to.GetReflection();
  for (int i = 0; i < fields.field_count(); ++i) {
    const auto* source = from.GetDescriptor()->FindFieldByName(fields.field(i)->name());
    const auto* target = to.GetDescriptor()->FindFieldByName(fields.field(i)->name());
    if (target->number() == except_number) continue;
    if (source->is_repeated()) {
      for (int at = 0, size = read.FieldSize(from, source); at < size; ++at)
        write.AddMessage(&to, target)->CopyFrom(read.GetRepeatedMessage(from, source, at));
    } else if (source->cpp_type() == google::protobuf::FieldDescriptor::CPPTYPE_STRING) {
      write.SetString(&to, target, read.GetString(from, source));
    } else if (source->message_type() != nullptr && read.HasField(from, source)) {
      write.MutableMessage(&to, target)->CopyFrom(read.GetMessage(from, source));
    }
  }
}

}  // namespace skein
