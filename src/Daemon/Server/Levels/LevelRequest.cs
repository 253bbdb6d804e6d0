using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server;

/// <summary>The state levels that a write asks for.</summary>
/// <param name="Required">The content that the write cannot do without.</param>
/// <param name="Described">The fields that only describe, which are left out if the level is not raised for them.</param>
/// <param name="HasKey">
/// Whether the write has an idempotency key. If the level is not raised for it, the write is rejected, and the caller's agent sends it
/// again without the key. The leader cannot drop the key itself, because agents retry a write that has one.
/// </param>
/// <param name="IsReplicated">Whether secondary datacenters replicate the content.</param>
/// <param name="IsUnprivileged">See <see cref="WriteAttempt.IsUnprivileged"/>.</param>
internal readonly record struct LevelRequest(
    StateFeature Required, StateFeature Described = default, bool HasKey = false, bool IsReplicated = false, bool IsUnprivileged = false);

/// <summary>The gate's decision on a <see cref="LevelRequest"/>.</summary>
/// <param name="Level">The cluster's level when the write is applied.</param>
/// <param name="RaiseFor">The feature for which the level must be raised first, or null.</param>
/// <param name="Error">Why the write is rejected, or null.</param>
internal readonly record struct LevelDecision(int Level, StateFeature? RaiseFor = null, string? Error = null);

/// <summary>What raises the state level.</summary>
internal enum RaiseCause
{
    Write,
    Restore,

    /// <summary>An explicit request or setting, which need not wait for <see cref="OlderServers.HoldTime"/>.</summary>
    Operator,
}
