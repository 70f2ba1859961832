/** Why no package can be built here, in words for whoever builds it. It is shown without a stack trace. */
export class Refusal extends Error {}
