using System.Text.Json.Serialization;

namespace Consul.Fast.Extensions;

internal sealed record HealthResync([property: JsonRequired] HealthInstance[] Instances);

internal sealed record HealthCommit([property: JsonRequired] HealthChange[] Changes);

/// <param name="Instance">Null if the instance was deregistered, or no longer matches.</param>
internal sealed record HealthChange(string Node, [property: JsonPropertyName("ServiceID")] string ServiceId, HealthInstance? Instance);

internal sealed record HealthInstance(HealthNode Node, HealthService Service, InstanceCheck[]? Checks);

internal sealed record HealthNode(string Node, string Address, string? Datacenter = null);

internal sealed record HealthService(
    [property: JsonPropertyName("ID")] string Id, string? Address, int Port, string[]? Tags, Dictionary<string, string>? Meta,
    NamedPort[]? Ports);

internal sealed record NamedPort(string Name, int Port);

internal sealed record InstanceCheck(string Status);
