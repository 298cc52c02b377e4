/* The compressed bytes of the bundle (bundle.h), which conf/bundle makes. */

/* clang-format off */
__asm__(".pushsection .rodata.bundle, \"a\"\n"
	".global bundle_start, bundle_end\n"
	"bundle_start:\n"
	"	.incbin \"" BUNDLE_BYTES "\"\n"
	"bundle_end:\n"
	".popsection\n");
/* clang-format on */
