using Consul.Fast.Consensus.Core;

namespace Consul.Fast.Consensus.Transport;

/// <summary>The result of an RPC: a reply or an error message.</summary>
/// <param name="Response">The reply; null if there was none or it carried an error.</param>
/// <param name="Error">The error message; empty on success.</param>
internal readonly record struct CallResult(RaftResponse? Response, string Error)
{
    public static CallResult Failed(string error) => new(null, error);

    public static CallResult Create(PeerCallResult reply) =>
        reply.Kind == PeerCallOutcome.Replied && reply.Error.Length == 0 ? new(reply.Response, "") : new(null, reply.Error);
}
