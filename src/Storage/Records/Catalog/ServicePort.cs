namespace Consul.Fast.Storage.Records;

/// <summary>A named port of a service instance. The instance's <c>Port</c> repeats the default one, for older readers.</summary>
/// <param name="Name">The label of the port in DNS lookups.</param>
/// <param name="Port">The port number.</param>
/// <param name="Default">Whether lookups without a port name return this port. True for exactly one port.</param>
[ConsulStruct]
public sealed record ServicePort(
    [property: Field(Number = 1)] string Name, [property: Field(Number = 2)] long Port, [property: Field(Number = 3)] bool Default)
{
    internal const int Level = 4;
    internal const string Feature = "named ports";

    /// <summary>Returns the given port, or the default of the named ports if it is 0.</summary>
    public static long Resolve(long port, IReadOnlyList<ServicePort>? ports) =>
        port != 0 ? port : ports?.FirstOrDefault(static each => each.Default)?.Port ?? 0;
}
