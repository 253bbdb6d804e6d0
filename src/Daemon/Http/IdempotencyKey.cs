using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Storage.Commands;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Consul.Fast.Daemon.Http;

/// <summary>Validates the <c>Idempotency-Key</c> header, and derives a write's ID from it.</summary>
internal static class IdempotencyKey
{
    public const string Header = "Idempotency-Key";

    private const int MaxLength = 255;

    /// <summary>Responds 400 and returns true if a write has a key that is invalid, or that its route would ignore.</summary>
    public static bool RejectsIdempotencyKey(this HttpExchange exchange, Route route)
    {
        string method = exchange.Method;
        if (HttpMethods.IsGet(method) || exchange.RequestHeaders[Header] is not { Count: > 0 } keys) return false;
        if (HttpMethods.IsHead(method) || HttpMethods.IsOptions(method)) return false;
        if (!IsValid(keys))
            exchange.BadRequest($"Invalid {Header}: expected one value of 1 to {MaxLength} printable ASCII characters without spaces");
        else if (!IsHonoredBy(route))
            exchange.BadRequest($"{Header} is not supported by this endpoint, only by writes to /v1/kv, txn, session and catalog");
        else return false;
        return true;
    }

    /// <summary>
    /// Returns the ID for a write with a key, and confirms the key in the response; returns null without a key. The ID depends on the
    /// token's secret, so the results of other tokens are out of reach.
    /// </summary>
    public static WriteId? IdentifyWrite(this HttpExchange exchange, ReadOnlySpan<byte> body)
    {
        if (exchange.RequestHeaders[Header] is not [{ } key]) return null;
        exchange.Headers[Header] = key;
        string scope = $"{key} {(exchange.Options.Acl.Enabled ? exchange.Token() : "")}";
        Span<byte> id = stackalloc byte[SHA256.HashSizeInBytes], fingerprint = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(scope), id);
        // The key is not stored, so including it keeps the fingerprint from revealing a value that is easy to guess.
        using var request = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        request.AppendData(Encoding.UTF8.GetBytes($"{key} {exchange.Method} {exchange.RawTarget} "));
        request.AppendData(body);
        request.GetHashAndReset(fingerprint);
        return new WriteId
        {
            High = BinaryPrimitives.ReadUInt64BigEndian(id),
            Low = BinaryPrimitives.ReadUInt64BigEndian(id[sizeof(ulong)..]),
            Fingerprint = BinaryPrimitives.ReadUInt64BigEndian(fingerprint) | 1,
        };
    }

    private static bool IsValid(StringValues keys) =>
        keys is [{ Length: > 0 and <= MaxLength } key] && !key.AsSpan().ContainsAnyExceptInRange('!', '~');

    /// <summary>Returns whether all writes of the route call <see cref="IdentifyWrite"/>.</summary>
    private static bool IsHonoredBy(Route route) => route.Pattern
        is "/v1/kv/" or "/v1/txn" or "/v1/session/create" or "/v1/session/destroy/" or "/v1/catalog/register" or "/v1/catalog/deregister";
}
