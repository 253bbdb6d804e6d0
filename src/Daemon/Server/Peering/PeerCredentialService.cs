using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Connect;
using Consul.Fast.Daemon.Server.Peering.Core;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Peering;

/// <summary>The <c>PeerStream</c> RPC endpoint, with which the leader issues stream secrets and server certificates. Thread safe.</summary>
internal sealed class PeerCredentialService(PeerContext context, ConnectCaService signing)
{
    /// <summary>The system metadata entry with the key by which servers identify themselves. It grants no ACL permission.</summary>
    private const string KeyEntry = "peering-server-key";

    private const string Disabled = "the leader does not accept cluster peers: peering.enabled and connect.enabled must be true";

    private bool IsEnabled => context.Server.Config.Connect is { Enabled: true, PeeringEnabled: true };

    /// <summary>Returns the proof that a server has created a CSR; empty until the leader has written the key.</summary>
    public static string Prove(ClusterState state, string csr, WatchSet? watches) => state.SystemMetadata(KeyEntry, watches) is { } key
        ? Convert.ToHexString(HMACSHA256.HashData(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(csr))) : "";

    public void AddTo(MethodTable table) => table
        .Serve(PeerStreamMethods.ExchangeSecret, ExchangeAsync)
        .Serve(PeerStreamMethods.SignServer, SignAsync);

    /// <summary>The secret is checked before the write, so that a caller without it cannot add to the log.</summary>
    private async ValueTask<RpcResult<string>> ExchangeAsync(SecretExchangeRequest request)
    {
        if (!IsEnabled) return RpcResult<string>.Fail(Disabled);
        if (context.State.PeeringSecrets(request.PeeringId, watches: null) is not { } secrets
            || !PeeringSecrets.Matches(secrets.Establishment, request.EstablishmentSecret))
        {
            return RpcResult<string>.Fail(PeeringErrors.InvalidEstablishmentSecret);
        }

        string pending = PeeringTokenText.CreateSecret();
        string? error = await context.ApplyAsync(PeeringSecretsRequest.Exchange(secrets.PeeringId, request.EstablishmentSecret, pending));
        return error is null ? RpcResult<string>.Ok(pending) : RpcResult<string>.Fail(error);
    }

    /// <summary>The first request makes the leader write the key, so a cluster without peerings has none.</summary>
    private async ValueTask<RpcResult<string>> SignAsync(ServerSignRequest request)
    {
        if ((IsEnabled ? await CreateKeyAsync() : Disabled) is { } error) return RpcResult<string>.Fail(error);
        ClusterState state = context.State;
        if (!PeeringSecrets.Matches(Prove(state, request.Csr, watches: null), request.Proof))
            return RpcResult<string>.Fail(AccessErrors.PermissionDenied);
        try
        {
            var id = new SpiffeServer(PeerTrust.GetLocalDomain(state), context.Server.Datacenter);
            RpcResult<IssuedCert> issued = await signing.SignAsync(SigningRequest.Read(request.Csr), id);
            return issued.Error is { } unsigned ? RpcResult<string>.Fail(unsigned) : RpcResult<string>.Ok(issued.Value.CertPem);
        }
        catch (CertificateException ex)
        {
            return RpcResult<string>.Fail(ex.Message);
        }
    }

    private async ValueTask<string?> CreateKeyAsync()
    {
        if (HasKey()) return null;
        using IDisposable held = await context.LockRecordsAsync();
        var entry = new SystemMetadataEntry(KeyEntry, RandomNumberGenerator.GetHexString(64));
        return HasKey() ? null : await context.ApplyAsync(new SystemMetadataRequest { Op = SystemMetadataRequest.Upsert, Entry = entry });

        bool HasKey() => context.State.SystemMetadata(KeyEntry, watches: null) is not null;
    }
}
