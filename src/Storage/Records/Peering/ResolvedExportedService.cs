namespace Consul.Fast.Storage.Records;

/// <summary>An exported service with its consumers, after wildcards have been expanded.</summary>
[ConsulStruct]
public sealed record ResolvedExportedService(
    [property: Field(Number = 1)] string Service, [property: Field(Number = 3)] ResolvedConsumers Consumers);

/// <param name="Peers">The names of the peerings, which need not exist.</param>
[ConsulStruct]
public sealed record ResolvedConsumers([property: Field(OmitEmpty = true, Number = 1)] IReadOnlyList<string>? Peers)
{
    public static readonly ResolvedConsumers None = new(Peers: null);
}
