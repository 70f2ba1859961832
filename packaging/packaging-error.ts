/** An error that explains to the user why the package cannot be built. It is shown without a stack trace. */
export class PackagingError extends Error {}
