/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rg_route.h"

void rg_svc_arm(struct rg_svc *s, bool on)
{
	s->armed = on && s->state == RG_STOPPED;
}

void rg_svc_set_frozen(struct rg_svc *s, bool on)
{
	s->flags = on ? s->flags | RG_FLAG_FROZEN : s->flags & ~RG_FLAG_FROZEN;
}

void rg_svc_want(struct rg_svc *s, enum rg_want want)
{
	s->want = want;
}

void rg_route_begin(struct rg_svc *s, enum rg_want want)
{
	s->want = want;
	rg_route_clear(s);
}

void rg_route_clear(struct rg_svc *s)
{
	s->target = s->home = 0;
	s->tried.n = 0;
}

void rg_route_aim(struct rg_svc *s, uint32_t target)
{
	s->target = target;
}

void rg_route_migrate(struct rg_svc *s, uint32_t target)
{
	rg_ledger_apply(s, target, RG_L_ACQUIRE);
	s->moving = s->target = target;
}

void rg_route_forget_migration(struct rg_svc *s)
{
	s->moving = 0;
}

void rg_route_leave(struct rg_svc *s, uint32_t target)
{
	s->target = target;
	s->home = s->owner;
	rg_ids_add(&s->tried, s->owner);
}

void rg_route_set_home(struct rg_svc *s, uint32_t home)
{
	s->home = home;
}

void rg_route_start_failed(struct rg_svc *s)
{
	s->want = RG_W_RECOVER;
	rg_ids_add(&s->tried, s->owner);
	/* A target that is also the home marks that the last resort has been used. */
	if (s->target == s->owner && s->target != s->home)
		s->target = 0;
}

void rg_route_pass_over(struct rg_svc *s, uint32_t nodeid)
{
	rg_ids_add(&s->tried, nodeid);
}

void rg_route_allow(struct rg_svc *s, uint32_t nodeid)
{
	rg_ids_del(&s->tried, nodeid);
}

void rg_route_allow_all(struct rg_svc *s)
{
	s->tried.n = 0;
}
