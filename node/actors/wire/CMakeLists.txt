aspen_module(link_wire DEPS aspen_base)
