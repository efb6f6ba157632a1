# Only optimized programs are packaged, and only they fit the size limit of the image.
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT PENSTOCK_SANITIZE)
  penstock_python_tests(packaging)
endif()
