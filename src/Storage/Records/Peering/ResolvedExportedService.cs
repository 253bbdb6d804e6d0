namespace Consul.Fast.Storage.Records;

/// <summary>An exported service with its consumers, after wildcards have been expanded.</summary>
[ConsulStruct]
public sealed record ResolvedExportedService(string Service, ResolvedConsumers Consumers);

/// <param name="Peers">The names of the peerings, which need not exist.</param>
[ConsulStruct]
public sealed record ResolvedConsumers([property: Field(OmitEmpty = true)] IReadOnlyList<string>? Peers)
{
    public static readonly ResolvedConsumers None = new(Peers: null);
}
