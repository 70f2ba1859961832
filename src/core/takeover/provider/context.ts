/** Defines the context that the modules for provider addresses share. */

import type { TakeoverContext } from '../context.js';
import type { ApiPacing, ProviderState, ProviderTarget } from './state.js';

export type ProviderContext = Pick<TakeoverContext, 'env' | 'state' | 'now' | 'out'> & {
  readonly provider: ProviderState;
};

export function apiPacing({ provider, now }: ProviderContext, { api }: ProviderTarget): ApiPacing {
  return (provider.apis[api] ??= { pausedUntil: now, pauses: 0, verifyAt: now });
}
