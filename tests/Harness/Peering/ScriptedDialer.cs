using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace Consul.Fast.Tests.Harness;

/// <summary>The content of a peering token.</summary>
internal sealed record ScriptedToken(string[] CA, string[] ServerAddresses, string ServerName, string PeerID, string EstablishmentSecret)
{
    public string[]? ManualServerAddresses { get; init; }

    public object Remote { get; init; } = new { Partition = "", Datacenter = "dc-east", Locality = (object?)null };

    public static ScriptedToken Decode(string token) => JsonSerializer.Deserialize<ScriptedToken>(Convert.FromBase64String(token))!;

    public string Encode() => Convert.ToBase64String(JsonSerializer.SerializeToUtf8Bytes(this));
}

/// <summary>Plays the leader of a Consul 1.16 cluster in the datacenter <c>dc-west</c>, which has received a peering token.</summary>
/// <param name="connect">Opens a TCP connection.</param>
internal sealed class ScriptedDialer(Func<IPEndPoint, Task<Stream>> connect, TimeProvider time) : IDisposable
{
    private readonly List<IDisposable> _opened = [];

    /// <summary>Connects to the token's first address. Trusts only the token's roots, and presents no certificate.</summary>
    public async Task<SslStream> HandshakeAsync(ScriptedToken token)
    {
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            VerificationTime = time.GetLocalNow().DateTime,
            VerificationTimeIgnored = false,
        };
        trust.CustomTrustStore.ImportFromPem(string.Concat(token.CA));
        var tls = new SslStream(await connect(IPEndPoint.Parse(token.ServerAddresses[0])));
        _opened.Add(tls);
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = token.ServerName,
            ApplicationProtocols = [SslApplicationProtocol.Http2],
            CertificateChainPolicy = trust,
            AllowTlsResume = false,
        });
        return tls;
    }

    /// <summary>Calls <c>ExchangeSecret</c>. The secret is empty unless the status is 0.</summary>
    public async Task<(string Status, string Secret)> TryExchangeAsync(ScriptedToken token)
    {
        using var call = new OutgoingPeerCall(await HandshakeAsync(token), token.ServerName, PeerWire.ExchangeMethod);
        (string status, byte[] reply) =
            await call.InvokeAsync(PeerWire.Encode("ExchangeSecretRequest", new { token.PeerID, token.EstablishmentSecret }));
        return (status, Proto.Text(reply, 1));
    }

    public async Task<string> ExchangeAsync(ScriptedToken token)
    {
        (string status, string secret) = await TryExchangeAsync(token);
        Assert.Equal("0: ", status);
        return secret;
    }

    /// <summary>Starts a stream without sending or reading anything.</summary>
    public async Task<ScriptedStream> CallAsync(ScriptedToken token)
    {
        var stream = new ScriptedStream(new OutgoingPeerCall(await HandshakeAsync(token), token.ServerName, PeerWire.StreamMethod), time);
        _opened.Add(stream);
        return stream;
    }

    /// <summary>Starts a stream and sends Open.</summary>
    public async Task<ScriptedStream> OpenAsync(ScriptedToken token, string secret, bool reads = true)
    {
        ScriptedStream stream = await CallAsync(token);
        stream.Send(new { Open = new { token.PeerID, StreamSecretID = secret, Remote = new { Datacenter = "dc-west" } } });
        return reads ? stream.StartReading() : stream;
    }

    public void Dispose()
    {
        foreach (IDisposable opened in _opened) opened.Dispose();
    }
}
