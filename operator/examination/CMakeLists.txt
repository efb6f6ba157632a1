penstock_module(operator/examination NO_EXCEPTIONS DEPS operator/diagnosis kafka/client kafka base/aio base/net base LIBS fmt::fmt)
penstock_precompile(operator/examination <operator/examination/look.h>)
