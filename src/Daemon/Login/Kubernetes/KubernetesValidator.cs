using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Login.Jwt;
using Consul.Fast.Daemon.Outbound;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Login.Kubernetes;

/// <summary>The validator for <c>kubernetes</c> auth methods, which identifies a token through the TokenReview API. Thread safe.</summary>
internal sealed class KubernetesValidator : ILoginValidator
{
    /// <summary>An annotation that overrides the service account's name as the service name.</summary>
    private const string NameAnnotation = "consul.hashicorp.com/service-name";

    private const string TokenMark = "<token>";
    private const string ReviewForm =
        """
        {"kind":"TokenReview","apiVersion":"authentication.k8s.io/v1","metadata":{"creationTimestamp":null},
        "spec":{"token":"<token>"},"status":{"user":{}}}
        """;

    private readonly KubernetesSettings _settings;
    private readonly IdentityProviderClient _provider;

    private KubernetesValidator(KubernetesSettings settings, IdentityProviderClient provider)
    {
        _settings = settings;
        _provider = provider;
    }

    public static RpcResult<ILoginValidator> Create(KubernetesSettings settings, ProbeClient client)
    {
        if (settings.Host.Length == 0) return Fail("Config.Host is required");
        if (settings.CaCertificates.Length == 0) return Fail("Config.CACert is required");
        X509Certificate2Collection caCertificates = PemKeys.Certificates(settings.CaCertificates);
        if (caCertificates.Count == 0)
            return Fail("error parsing kubernetes ca cert: data does not contain any valid RSA or ECDSA certificates");
        if (settings.AccountToken.Length == 0) return Fail("Config.ServiceAccountJWT is required");
        return SignedToken.Parse(settings.AccountToken, out string error) is null
            ? Fail($"Config.ServiceAccountJWT is not a valid JWT: {error}")
            : new KubernetesValidator(settings, new IdentityProviderClient(client, caCertificates));
    }

    /// <inheritdoc/>
    public async ValueTask<RpcResult<LoginIdentity>> CheckAsync(string bearer)
    {
        if (SignedToken.Parse(bearer, out string malformed) is null) return Reject($"failed to parse and validate JWT: {malformed}");
        IdentityProviderResponse response = await _provider.PostAsync(
            _settings.Url + "/apis/authentication.k8s.io/v1/tokenreviews", _settings.AccountToken, Review(bearer));
        if (!TryRead(response, out JsonElement review, out string error)) return Reject(error);
        JsonElement status = Part(review, "status"), user = Part(status, "user");
        if (Text(status, "error") is { Length: > 0 } problem) return Reject($"lookup failed: {problem}");
        if (Part(status, "authenticated").ValueKind != JsonValueKind.True) return Reject("lookup failed: service account jwt not valid");
        string[] names = Text(user, "username").Split(':');
        if (names.Length != 4) return Reject("lookup failed: unexpected username format");
        if (names[0] != "system" || names[1] != "serviceaccount")
            return Reject("lookup failed: username returned is not a service account");
        response = await _provider.GetAsync(
            $"{_settings.Url}/api/v1/namespaces/{Uri.EscapeDataString(names[2])}/serviceaccounts/{Uri.EscapeDataString(names[3])}",
            _settings.AccountToken);
        if (!TryRead(response, out JsonElement account, out error)) return Reject($"annotation lookup failed: {error}");
        JsonElement renamed = Part(Part(Part(account, "metadata"), "annotations"), NameAnnotation);
        return new LoginIdentity
        {
            Variables = SortedMap<string>.Create(
            [
                new(KubernetesSettings.Namespace, names[2]),
                new(KubernetesSettings.Name, renamed.ValueKind == JsonValueKind.String ? renamed.GetString()! : names[3]),
                new(KubernetesSettings.Uid, Text(user, "uid")),
            ]),
        };
    }

    private static byte[] Review(string token) =>
        Encoding.UTF8.GetBytes(ReviewForm.Replace(TokenMark, JsonEncodedText.Encode(token).ToString(), StringComparison.Ordinal));

    /// <summary>
    /// Parses a response as JSON. Returns false if the request failed, using the API server's error message if there is one.
    /// </summary>
    private static bool TryRead(IdentityProviderResponse response, out JsonElement root, out string error)
    {
        root = default;
        error = response.Error ?? "";
        if (error.Length > 0) return false;
        bool isJson = JsonInput.TryParse(response.Body, out root, out error);
        if (response.Code is < 200 or > 299)
            error = isJson && Text(root, "message") is { Length: > 0 } message ? message : $"{response.Status}: {response.Text}";
        return error.Length == 0;
    }

    private static JsonElement Part(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out JsonElement part) ? part : default;

    private static string Text(JsonElement value, string name) =>
        Part(value, name) is { ValueKind: JsonValueKind.String } text ? text.GetString()! : "";

    private static RpcResult<ILoginValidator> Fail(string error) => RpcResult<ILoginValidator>.Fail(error);

    private static RpcResult<LoginIdentity> Reject(string error) => RpcResult<LoginIdentity>.Fail(error);
}
