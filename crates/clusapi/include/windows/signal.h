/* The annotation __reserved is also the name of a struct member in the C library's header on Arm. */
#pragma GCC system_header
#pragma push_macro("__reserved")
#undef __reserved
#include_next <signal.h>
#pragma pop_macro("__reserved")
