using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Server.Peering.Wire;

/// <summary>A message on the stream between the leaders of two peered clusters.</summary>
internal abstract record PeerMessage
{
    /// <summary>The dialer's first message. Its text omits the secret.</summary>
    /// <param name="PeerId">The acceptor's ID of the peering.</param>
    public sealed record Open(string PeerId, string Secret, PeeringRemote? Remote) : PeerMessage
    {
        public override string ToString() => $"Open for peering {PeerId}";
    }

    /// <summary>The first request for a type subscribes to it. Later ones acknowledge a response, or reject it with an error.</summary>
    public sealed record Request(string Url, string Nonce = "", GrpcStatus? Error = null, string PeerId = "") : PeerMessage;

    /// <summary>One whole resource.</summary>
    /// <param name="TypeUrl">The type of the content; null if the response has no resource.</param>
    public sealed record Response(string Nonce, string Url, string Id, string? TypeUrl, ReadOnlyMemory<byte> Content, int Operation)
        : PeerMessage
    {
        /// <summary>The only operation.</summary>
        public const int Upsert = 1;
    }

    /// <summary>The sender has deleted the peering.</summary>
    public sealed record Terminated : PeerMessage;

    public sealed record Heartbeat : PeerMessage;

    /// <summary>An empty message, or one of a later protocol version.</summary>
    public sealed record Unknown : PeerMessage;
}
