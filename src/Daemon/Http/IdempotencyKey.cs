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
            exchange.BadRequest($"{Header} is not supported by this endpoint, which cannot ensure that a retry is applied only once");
        else return false;
        return true;
    }

    /// <summary>
    /// Returns the ID for a write with a key, and confirms the key in the response; returns null without a key. The ID depends on the
    /// token's secret, so the results of other tokens are out of reach.
    /// </summary>
    /// <param name="credential">Takes the place of the token; null for the request's token.</param>
    public static WriteId? IdentifyWrite(this HttpExchange exchange, ReadOnlySpan<byte> body, string? credential = null)
    {
        if (exchange.RequestHeaders[Header] is not [{ } key]) return null;
        exchange.Headers[Header] = key;
        string scope = $"{key} {(exchange.Options.Acl.Enabled ? credential ?? exchange.Token() : "")}";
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

    /// <summary>Returns the ID for a write whose handler has decoded the body already, or reads none.</summary>
    public static WriteId? IdentifyWrite(this HttpExchange exchange) => exchange.IdentifyWrite(exchange.DecodedBody.Span);

    private static bool IsValid(StringValues keys) =>
        keys is [{ Length: > 0 and <= MaxLength } key] && !key.AsSpan().ContainsAnyExceptInRange('!', '~');

    /// <summary>Returns whether all writes of the route call <c>IdentifyWrite</c>.</summary>
    private static bool IsHonoredBy(Route route) => route.Pattern
        is "/v1/kv/" or "/v1/txn" or "/v1/session/create" or "/v1/session/destroy/" or "/v1/catalog/register" or "/v1/catalog/deregister"
        or "/v1/kv-rollback/" or "/v1/config" or "/v1/config/" or "/v1/query" or "/v1/query/"
        or "/v1/connect/intentions" or "/v1/connect/intentions/" or "/v1/connect/intentions/exact"
        or "/v1/acl/token" or "/v1/acl/token/" or "/v1/acl/policy" or "/v1/acl/policy/" or "/v1/acl/role" or "/v1/acl/role/"
        or "/v1/acl/auth-method" or "/v1/acl/auth-method/" or "/v1/acl/binding-rule" or "/v1/acl/binding-rule/"
        or "/v1/acl/login" or "/v1/acl/logout";
}
