using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent.Persistence;

/// <summary>The origin of a definition: the agent's config files, or the HTTP API, which is more restricted.</summary>
internal enum DefinitionSource
{
    Local,
    Remote,
}

/// <summary>A service as stored in its state file.</summary>
internal sealed record PersistedService(NodeService Service, string Token, DefinitionSource Source);

/// <summary>A check as stored in its state file.</summary>
/// <param name="Type">How the check is run; null for a check that never runs, such as a maintenance check.</param>
internal sealed record PersistedCheck(HealthCheck Check, CheckType? Type, string Token, DefinitionSource Source);

/// <summary>The last result of a TTL check.</summary>
/// <param name="ServiceId">The check's service ID, empty for a node check; null in older files, which lack the field.</param>
/// <param name="Expires">The expiry time in Unix seconds.</param>
internal sealed record PersistedTtl(string CheckId, string? ServiceId, string Output, string Status, long Expires);
