namespace Consul.Fast.Daemon.Telemetry;

/// <summary>The statistics of one agent component, as string key-value pairs.</summary>
internal sealed record StatGroup(string Name, IReadOnlyList<KeyValuePair<string, string>> Values);
