using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Login.Aws;

/// <summary>A request to STS or IAM that a login has signed, and that a server sends on its behalf.</summary>
/// <param name="Headers">Names are case-insensitive, and may repeat.</param>
internal sealed record SignedAwsRequest(string Method, string Url, IReadOnlyList<KeyValuePair<string, string>> Headers, string Body)
{
    public string[] GetValues(string header) =>
        [.. Headers.Where(pair => pair.Key.Equals(header, StringComparison.OrdinalIgnoreCase)).Select(static pair => pair.Value)];

    /// <summary>Omits the headers, which are credentials until the signature expires.</summary>
    public override string ToString() => nameof(SignedAwsRequest);
}

/// <summary>
/// Encodes and decodes the bearer token of an <c>aws-iam</c> login: a signed <c>GetCallerIdentity</c> request as JSON. The request's
/// headers may hold a signed <c>GetUser</c> or <c>GetRole</c> request, the entity request.
/// </summary>
internal static class AwsBearerToken
{
    /// <summary>The prefix of the headers that Consul defines.</summary>
    public const string HeaderPrefix = "X-Consul-IAM-";

    /// <summary>Binds a token to the clusters that expect its value, so that no other recipient can replay the token there.</summary>
    public const string ServerIdHeader = HeaderPrefix + "ServerID";

    private const int LengthMax = 64 << 10;
    private const int HeadersMax = 64;
    private const string EntityPrefix = HeaderPrefix + "GetEntity-";
    private const string MethodField = "iam_http_request_method";
    private const string UrlField = "iam_request_url";
    private const string HeadersField = "iam_request_headers";
    private const string BodyField = "iam_request_body";

    private static readonly string[] s_entityHeaders =
        [EntityPrefix + "Method", EntityPrefix + "URL", EntityPrefix + "Headers", EntityPrefix + "Body"];

    public static string Encode(SignedAwsRequest request) => Encoding.UTF8.GetString(JsonBytes.EncodeObject(json =>
    {
        json.WriteString(MethodField, request.Method);
        json.WriteBase64String(UrlField, Encoding.UTF8.GetBytes(request.Url));
        json.WriteBase64String(HeadersField, Encoding.UTF8.GetBytes(EncodeHeaders(request)));
        json.WriteBase64String(BodyField, Encoding.UTF8.GetBytes(request.Body));
    }));

    /// <summary>Returns the headers that carry an entity request.</summary>
    public static IEnumerable<KeyValuePair<string, string>> EncodeEntityRequest(SignedAwsRequest request) =>
        s_entityHeaders.Zip([request.Method, request.Url, EncodeHeaders(request), request.Body], KeyValuePair.Create);

    public static RpcResult<SignedAwsRequest> Decode(string token)
    {
        if (token.Length > LengthMax) return Fail($"it is longer than {LengthMax} characters");
        if (!TryParseObject(token, out JsonElement root)) return Fail("it is not a JSON object");
        if (!root.TryGetProperty(MethodField, out JsonElement method) || method.ValueKind != JsonValueKind.String)
            return Fail($"{MethodField} must be a string");
        List<string> parts = [];
        foreach (string field in (string[])[UrlField, HeadersField, BodyField])
        {
            if (!root.TryGetProperty(field, out JsonElement part) || part.ValueKind != JsonValueKind.String
                || !part.TryGetBytesFromBase64(out byte[]? bytes))
            {
                return Fail($"{field} must be a string in Base64");
            }

            parts.Add(Encoding.UTF8.GetString(bytes));
        }

        return CreateRequest(method.GetString()!, parts[0], parts[1], parts[2]);
    }

    /// <summary>Returns the entity request in the headers of a <c>GetCallerIdentity</c> request.</summary>
    public static RpcResult<SignedAwsRequest> DecodeEntityRequest(SignedAwsRequest caller)
    {
        List<string> parts = [];
        foreach (string header in s_entityHeaders)
        {
            string[] values = caller.GetValues(header);
            if (values is []) return Fail($"missing header {GoText.Quote(header)}; log in with -aws-include-entity");
            if (values is not [var value]) return Fail($"the header {GoText.Quote(header)} must have one value");
            parts.Add(value);
        }

        return CreateRequest(parts[0], parts[1], parts[2], parts[3]);
    }

    private static string EncodeHeaders(SignedAwsRequest request) => Encoding.UTF8.GetString(JsonBytes.EncodeObject(json =>
    {
        foreach (IGrouping<string, KeyValuePair<string, string>> header in request.Headers.GroupBy(static pair => pair.Key))
        {
            json.WriteStartArray(header.Key);
            foreach ((_, string value) in header) json.WriteStringValue(value);
            json.WriteEndArray();
        }
    }));

    private static RpcResult<SignedAwsRequest> CreateRequest(string method, string url, string headersJson, string body)
    {
        const string Malformed = "the headers must be a JSON object whose values are lists of strings";
        if (!TryParseObject(headersJson, out JsonElement root)) return Fail(Malformed);
        List<KeyValuePair<string, string>> headers = [];
        foreach (JsonProperty header in root.EnumerateObject())
        {
            if (header.Value.ValueKind != JsonValueKind.Array) return Fail(Malformed);
            string name = header.Name;
            foreach (JsonElement value in header.Value.EnumerateArray())
            {
                if (value.ValueKind != JsonValueKind.String) return Fail(Malformed);
                if (headers.Count == HeadersMax) return Fail($"a request has more than {HeadersMax} headers");
                headers.Add(new(name, value.GetString()!));
            }
        }

        return new SignedAwsRequest(method, url, headers, body);
    }

    private static bool TryParseObject(string json, out JsonElement root) =>
        JsonInput.TryParseWhole(Encoding.UTF8.GetBytes(json), out root, out _) && root.ValueKind == JsonValueKind.Object;

    private static RpcResult<SignedAwsRequest> Fail(string problem) => RpcResult<SignedAwsRequest>.Fail($"invalid token: {problem}");
}
