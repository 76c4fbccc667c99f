# Compose files and stacks.
# The published schemas of compose files, as text within the program.
file(GLOB schemas CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/schemas/config_schema_v*.json)
set(schema_texts "")
foreach(schema IN LISTS schemas)
  file(READ ${schema} text)
  string(REGEX REPLACE ".*_v(.*)[.]json" "\\1" version ${schema})
  string(APPEND schema_texts "  if (version == \"${version}\") return R\"json(${text})json\";\n")
endforeach()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${schemas})
configure_file(schemas/compose_schemas.cpp.in compose_schemas.cpp @ONLY)

skein_library(skein_compose DEPS skein_cli_base skein::yaml)
target_sources(skein_compose PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/compose_schemas.cpp)
