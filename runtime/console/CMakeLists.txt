# The page's files, compressed, as a C++ source. React is Debian's.
set(react /usr/share/nodejs)
file(GLOB page CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/page/*)
set(files ${page} react.js=${react}/react/umd/react.production.min.js
          react-dom.js=${react}/react-dom/umd/react-dom.production.min.js)
set(embed ${PROJECT_SOURCE_DIR}/tools/build/embed_files.py)
set(source ${CMAKE_CURRENT_BINARY_DIR}/page_files.cpp)
add_custom_command(OUTPUT ${source} COMMAND ${embed} ${source} ${files} DEPENDS ${page} ${embed})

skein_library(skein_console DEPS skein_api skein_event_stream skein_history skein_http skein_proof skein_views)
target_sources(skein_console PRIVATE ${source})
