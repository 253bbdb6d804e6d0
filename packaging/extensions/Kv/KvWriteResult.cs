namespace Consul.Fast.Extensions;

/// <summary>The outcome of a write.</summary>
/// <param name="Succeeded">False if the write was not applied, because its condition failed.</param>
/// <param name="IsReplayed">Whether this is the result of an earlier attempt with the same idempotency key.</param>
public readonly record struct KvWriteResult(bool Succeeded, bool IsReplayed);

/// <summary>The response to a rollback.</summary>
internal sealed record KvRollback(KvRollbackChange[]? Changes);

internal sealed record KvRollbackChange(string Action);
