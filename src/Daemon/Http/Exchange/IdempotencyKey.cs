using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Http;

/// <summary>Derives a write's ID from the <c>Idempotency-Key</c> header.</summary>
internal static class IdempotencyKey
{
    public const string Header = "Idempotency-Key";

    /// <summary>
    /// Warns if a write has a key that does not protect it. The write still runs, because some clients add a key to every write.
    /// </summary>
    public static void WarnIfKeyIsIgnored(this HttpExchange exchange, Route route)
    {
        if (exchange.Method is not ("PUT" or "POST" or "DELETE") || exchange.RequestHeaders[Header] is not { Count: > 0 } keys) return;
        if (route.Traits.IsUnsafeToRetry) exchange.Warn($"{Header} is ignored by this endpoint, so a retry is applied again");
        else if (IsEmpty(keys.ToString())) exchange.Warn($"{Header} is ignored because it is empty");
    }

    /// <summary>
    /// Returns the ID for a write with a key, and confirms the key in the response; returns null without a key. The ID depends on the
    /// token's secret, so the results of other tokens are out of reach.
    /// </summary>
    /// <param name="credential">Takes the place of the token; null for the request's token.</param>
    public static WriteId? IdentifyWrite(this HttpExchange exchange, string? credential)
    {
        string key = exchange.RequestHeaders[Header].ToString();
        if (IsEmpty(key)) return null;
        exchange.SetHeader(Header, key);
        // Quotes remain part of the key, so that agents of all releases derive the same ID. A space separates the hashed fields.
        key = key.Replace(' ', '\n');
        string scope = $"{key} {(exchange.Options.Acl.Enabled ? credential ?? exchange.Token() : "")}";
        Span<byte> id = stackalloc byte[SHA256.HashSizeInBytes], fingerprint = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(scope), id);
        // The key is not stored, so including it keeps the fingerprint from revealing a value that is easy to guess.
        using var request = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        request.AppendData(Encoding.UTF8.GetBytes($"{key} {exchange.Method} {exchange.RawTarget} "));
        request.AppendData(exchange.RequestBody.Span);
        request.GetHashAndReset(fingerprint);
        return new WriteId
        {
            High = BinaryPrimitives.ReadUInt64BigEndian(id),
            Low = BinaryPrimitives.ReadUInt64BigEndian(id[sizeof(ulong)..]),
            Fingerprint = BinaryPrimitives.ReadUInt64BigEndian(fingerprint) | 1,
            Nonce = (ulong)Random.Shared.NextInt64() | 1,
        };
    }

    private static bool IsEmpty(string key) => key is "" or "\"\"";
}
