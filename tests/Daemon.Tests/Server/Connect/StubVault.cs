using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Tests.Server.Connect;

/// <summary>
/// The part of Vault's API that the provider uses, on a fake clock. Every mount exists, and the one named <c>int</c> holds intermediates.
/// The Interop suite tests real Vault; this stub is for long intervals and for failures that Vault does not produce on demand.
/// </summary>
internal sealed class StubVault(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (string Pem, MeshCa Ca)> _roots = [];
    private readonly Dictionary<string, string> _keys = [];
    private ulong _serial;

    /// <summary>Each request as <c>METHOD path</c>.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    /// <summary>The intermediates by issuer ID, which is also the key ID.</summary>
    public ConcurrentDictionary<string, string> Issuers { get; } = new();

    public string DefaultIssuer { get; set; } = "";

    /// <summary>Whether requests get no response.</summary>
    public bool Hangs { get; set; }

    /// <summary>Returns an error response for a request path, or null to handle the request.</summary>
    public Func<string, (int Status, string Message)?> Fail { get; set; } = static _ => null;

    /// <summary>The fields of the token's lookup.</summary>
    public object Token { get; set; } = new { ttl = 0, creation_ttl = 0 };

    /// <summary>The maximum TTL of the root mounts.</summary>
    public TimeSpan? IntermediateTtlMax { get; set; }

    /// <summary>Signs leaf certificates instead of the issuer.</summary>
    public Func<SigningRequest, string>? Forge { get; set; }

    public HttpMessageHandler CreateHandler() => new Handler(this);

    public int Count(string request) => Requests.Count(each => each == request);

    public MeshCa GetIssuer(string id) => MeshCa.Read(Issuers[id], _keys[id]);

    private object Handle(string method, string[] path, JsonNode? body) => path switch
    {
        ["auth", "token", "lookup-self"] => new { data = Token },
        ["auth", "token", "renew-self"] => new { auth = new { lease_duration = (long)body!["increment"]! } },
        ["auth", _, "login"] => new { auth = new { client_token = "login-token" } },
        ["int", "ca", "pem"] => Issuers.GetValueOrDefault(DefaultIssuer, ""),
        [var mount, "ca", "pem"] => _roots.GetValueOrDefault(mount).Pem ?? "",
        [var mount, "ca_chain"] => _roots[mount].Pem,
        [var mount, "root", "generate", _] => new { data = new { certificate = GenerateRoot(mount, body!) } },
        [var mount, "root", "sign-intermediate"] => new
        {
            data = new { certificate = _roots[mount].Ca.SignIntermediate(ReadCsr(body!), ++_serial, IntermediateTtlMax ?? ReadTtl(body!), time.GetUtcNow()) },
        },
        [var mount, "root", "sign-self-issued"] => new
        {
            data = new
            {
                certificate = _roots[mount].Ca.CrossSign(CertificateText.Read((string)body!["certificate"]!), ++_serial, time.GetUtcNow()),
                issuing_ca = _roots[mount].Pem,
            },
        },
        ["int", "intermediate", "generate", _] => GenerateKey(body!),
        ["int", "intermediate", "set-signed"] => Import(CertificateText.First((string)body!["certificate"]!)),
        ["int", "config", "issuers"] => new { data = new { @default = DefaultIssuer = (string?)body?["default"] ?? DefaultIssuer } },
        ["int", "issuers"] => new { data = new { key_info = Issuers.ToDictionary(static each => each.Key, static _ => new { }) } },
        ["int", "issuer", var id] when method == "DELETE" => new { data = Issuers.TryRemove(id, out _) },
        ["int", .., "sign", "leaf-cert"] when body!["csr"] is null => HttpStatusCode.BadRequest,
        ["int", "issuer", var id, "sign", _] => SignLeaf(id, body!),
        ["int", "sign", _] => SignLeaf(DefaultIssuer, body!),
        ["int", "issuer", var id, ..] => new { data = new { certificate = Issuers[id], key_id = id } },
        _ => HttpStatusCode.NoContent,
    };

    private static SigningRequest ReadCsr(JsonNode body) => SigningRequest.Read((string)body["csr"]!);

    private static TimeSpan ReadTtl(JsonNode body) => GoDuration.TryParse((string)body["ttl"]!, out long ttl, out string error)
        ? GoDuration.ToTimeSpan(ttl) : throw new FormatException(error);

    private static SpiffeSigning ReadId(JsonNode body) => new(new Uri((string)body["uri_sans"]!).Host.Split('.')[0]);

    private string GenerateRoot(string mount, JsonNode body)
    {
        using SigningKey key = SigningKey.Create();
        string pem = MeshCa.CreateRoot(key.Export(), (string)body["common_name"]!, ReadId(body), ++_serial, time.GetUtcNow(), ReadTtl(body));
        _roots[mount] = (pem, MeshCa.Read(pem, key.Export()));
        return pem;
    }

    private object GenerateKey(JsonNode body)
    {
        using SigningKey key = SigningKey.Create();
        string id = $"key{_keys.Count + 1}";
        _keys[id] = key.Export();
        return new { data = new { csr = SigningRequest.CreateForCa((string)body["common_name"]!, ReadId(body), key), key_id = id } };
    }

    private object Import(string certificate)
    {
        string id = $"key{_keys.Count}";
        Issuers[id] = certificate;
        if (DefaultIssuer.Length == 0) DefaultIssuer = id;
        return new { data = new { mapping = new Dictionary<string, string> { [id] = id } } };
    }

    private object SignLeaf(string issuer, JsonNode body)
    {
        Assert.True((bool?)body["exclude_cn_from_sans"], "Vault would add the common name of an older agent's CSR as a DNS name");
        SigningRequest csr = ReadCsr(body);
        string pem = Forge?.Invoke(csr) ?? GetIssuer(issuer).SignLeaf(csr, csr.ReadIdentity()!, ++_serial, ReadTtl(body), time.GetUtcNow());
        return new { data = new { certificate = pem } };
    }

    private sealed class Handler(StubVault vault) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            string path = request.RequestUri!.AbsolutePath["/v1/".Length..];
            vault.Requests.Enqueue($"{request.Method} {path}");
            if (vault.Hangs) await Task.Delay(Timeout.Infinite, cancellationToken);
            if (vault.Fail(path) is var (status, message)) return Respond((HttpStatusCode)status, new { errors = new[] { message } });
            JsonNode? body = request.Content is null ? null : JsonNode.Parse(await request.Content.ReadAsStringAsync(cancellationToken));
            object result;
            lock (vault._gate) result = vault.Handle(request.Method.Method, path.Split('/'), body);
            return result is HttpStatusCode code ? Respond(code, "") : Respond(HttpStatusCode.OK, result);
        }

        private static HttpResponseMessage Respond(HttpStatusCode status, object body) =>
            new(status) { Content = new StringContent(body as string ?? JsonSerializer.Serialize(body)) };
    }
}
