using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Rpc.Methods;

/// <summary>The RPCs that a server sends to its leader on behalf of cluster peers. Each request carries its own credential.</summary>
internal static class PeerStreamMethods
{
    /// <summary>Replaces an establishment secret with a pending stream secret, and returns that.</summary>
    public static readonly WriteMethod<SecretExchangeRequest, string> ExchangeSecret = new(
        "PeerStream.ExchangeSecret", RpcScheduling.ThreadPool, SecretExchangeRequestCodec.Write, SecretExchangeRequestCodec.Read,
        ReplyForm.Text)
    {
        Access = new("the peering's establishment secret") { IsOpen = true },
        Audit = static (log, request, _) => log.Add("exchange-secret", "peering", AuditObjects.Shorten(request.PeeringId)),
    };

    /// <summary>Signs a server's peering certificate, and returns it as PEM with its intermediates.</summary>
    public static readonly WriteMethod<ServerSignRequest, string> SignServer = new(
        "PeerStream.SignServer", RpcScheduling.ThreadPool, ServerSignRequestCodec.Write, ServerSignRequestCodec.Read, ReplyForm.Text)
    {
        Access = new("a key from the servers' state") { IsOpen = true },
        Audit = static (log, _, _) => log.Add("sign", "certificate", "peering server"),
    };

    public static bool IsInvalidSecret(string error) => error.Contains(PeeringErrors.InvalidEstablishmentSecret, StringComparison.Ordinal);
}
