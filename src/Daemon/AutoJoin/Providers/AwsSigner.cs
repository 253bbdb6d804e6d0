using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Outbound;

namespace Consul.Fast.Daemon.AutoJoin.Providers;

/// <summary>Signs requests with AWS Signature Version 4. The requests must have no query.</summary>
internal sealed class AwsSigner(AwsKeys keys, string region, string service)
{
    private const string Algorithm = "AWS4-HMAC-SHA256";

    public CloudRequest Sign(CloudRequest request, DateTimeOffset now)
    {
        string timestamp = now.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        request = request.WithHeader("X-Amz-Date", timestamp).WithHeader("X-Amz-Security-Token", keys.SessionToken);
        ProbeUrl url = CloudLookup.ParseUrl("endpoint", request.Url);
        var headers = new Dictionary<string, string>(StringComparer.Ordinal) { ["host"] = url.Host };
        foreach ((string name, string value) in request.Headers)
            headers[name.ToLowerInvariant()] = string.Join(' ', value.Trim().Split(' ', StringSplitOptions.RemoveEmptyEntries));
        string[] names = [.. headers.Keys.Order(StringComparer.Ordinal)];
        string signedHeaders = string.Join(';', names);
        string canonical = string.Join(
            '\n', request.Method, url.Path, "", string.Concat(names.Select(name => $"{name}:{headers[name]}\n")), signedHeaders,
            Hash(request.Body));

        string[] scopeParts = [timestamp[..8], region, service, "aws4_request"];
        string scope = string.Join('/', scopeParts);
        byte[] key = scopeParts.Aggregate(Encoding.UTF8.GetBytes($"AWS4{keys.Secret}"), Authenticate);
        byte[] signature = Authenticate(key, string.Join('\n', Algorithm, timestamp, scope, Hash(Encoding.UTF8.GetBytes(canonical))));
        return request.WithHeader(
            "Authorization",
            $"{Algorithm} Credential={keys.Id}/{scope}, SignedHeaders={signedHeaders}, Signature={Convert.ToHexStringLower(signature)}");
    }

    private static string Hash(byte[] data) => Convert.ToHexStringLower(SHA256.HashData(data));

    private static byte[] Authenticate(byte[] key, string text) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text));
}
