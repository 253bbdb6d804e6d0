using Consul.Fast.Daemon.Grpc.Wire;

namespace Consul.Fast.Daemon.Xds.Ads;

/// <summary>Ends an ADS stream. The message is logged and sent to the client, which then reconnects.</summary>
internal sealed class AdsException(GrpcCode code, string message) : Exception(message)
{
    public GrpcStatus Status => new(code, Message);

    /// <summary>Whether this end is part of normal operation, and therefore no warning.</summary>
    public bool IsExpected { get; init; }
}
