penstock_module(tests/sim
  DEPS tests/support broker/server broker/net broker/coordinator/group broker/coordinator/runtime broker/coordinator/transaction
       broker/replication broker/storage broker/raft broker/node broker/controller broker/metadata
       broker/health broker/maintenance kafka/client kafka/mirror kafka base base/aio base/net base/objects
  LIBS nlohmann_json::nlohmann_json)
# The harness takes little of a run's time, and much of the build's. The modules that it runs are compiled as they ship.
if(NOT PENSTOCK_SHARES_UNITS)
  target_compile_options(penstock_tests_sim PRIVATE $<$<CONFIG:Release>:-O1>)
endif()
penstock_precompile(tests/sim <tests/sim/client.h> <tests/sim/cluster.h> <tests/sim/history.h>)
penstock_unit_tests(tests/sim)
penstock_program(sim tests/sim)
# Not by way of the library, whose symbols shared libraries do not find.
target_sources(sim PRIVATE program/heap.cc)
# With the C library's allocator, a seed spends half of its time allocating.
if(NOT PENSTOCK_SANITIZE)
  target_link_libraries(sim PRIVATE PkgConfig::JEMALLOC)
endif()

# With --all, each scenario runs seeds 1 to 100, or fewer where a seed takes a second of CPU time or more. CI runs a tenth of them.
set(seeds_of_age 50)
set(seeds_of_backup-outcomes 40)
set(seeds_of_backups 20)
set(seeds_of_busy 200)
set(seeds_of_deaths 50)
set(seeds_of_demotions 20)
set(seeds_of_files 20)
set(seeds_of_flips 60)
set(seeds_of_groups 50)
set(seeds_of_membership 50)
set(seeds_of_load 25)
set(seeds_of_mirror 40)
set(seeds_of_mirror-outcomes 40)
set(seeds_of_outages 60)
set(seeds_of_refetch 5)
set(seeds_of_rot 5)
set(seeds_of_scale 10)
set(seeds_of_throttles 60)
set(seeds_of_tiered 20)
set(seeds_of_tiered-age 10)
set(seeds_of_tiered-unclean 10)
set(seeds_of_transactions 20)
foreach(scenario single quorum replication voters isr deaths demotions membership disks files growth age rot refetch tiered tiered-age
                 tiered-unclean flips backups backup-outcomes mirror mirror-outcomes load transactions groups outages busy throttles
                 scale)
  set(seeds 100)
  if(DEFINED seeds_of_${scenario})
    set(seeds ${seeds_of_${scenario}})
  endif()
  if(NOT PENSTOCK_TEST_ALL)
    math(EXPR seeds "(${seeds} + 9) / 10")
  endif()
  penstock_test(sim.${scenario} LABEL sim TIMEOUT 600 COMMAND sim --scenario ${scenario} --seeds ${seeds})
endforeach()

# Seeds that have found a bug.
penstock_test(sim.regressions LABEL sim TIMEOUT 600 COMMAND sim --from ${CMAKE_CURRENT_SOURCE_DIR}/regressions.txt)
