using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Denies a request before its expensive body is decoded, if the token would be denied regardless of the body's content. Full authorization
/// follows after decoding.
/// </summary>
/// <param name="resources">The route requires write permission on at least one of these resources.</param>
internal sealed class BodyGate(ITokenResolver tokens, AccessResource[] resources)
{
    /// <returns>The error, or null to decode the body.</returns>
    public async ValueTask<string?> CheckAsync(HttpExchange exchange, ReadOnlyMemory<byte> body)
    {
        string local = exchange.Options.Datacenter;
        if ((exchange.Datacenter() is { Length: > 0 } requested && requested != local) || NamesOtherDatacenter(body.Span, local))
            return null;
        ResolvedToken caller = await tokens.ResolveAsync(exchange.Token());
        // Other errors, such as unreachable servers, say nothing about the token.
        if (caller.Error is { } error) return caller.IsUnknown ? error : null;
        return Array.Exists(resources, caller.Authorizer.MayWriteAny) ? null : AccessErrors.PermissionDenied;
    }

    private static bool NamesOtherDatacenter(ReadOnlySpan<byte> body, string local)
    {
        var reader = new Utf8JsonReader(body, new JsonReaderOptions { MaxDepth = JsonScanner.MaxDepth + 1 });
        try
        {
            if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject) return false;
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                bool isDatacenter = Ascii.EqualsIgnoreCase(reader.ValueSpan, "Datacenter"u8);
                reader.Skip();
                bool hasName = reader is { TokenType: JsonTokenType.String, ValueSpan.IsEmpty: false };
                if (isDatacenter && hasName && !reader.ValueTextEquals(local)) return true;
            }

            return false;
        }
        catch (Exception ex) when (ex is JsonException or InvalidOperationException)
        {
            // A malformed body is never forwarded.
            return false;
        }
    }
}

/// <summary>Aborts a handler whose request a <see cref="BodyGate"/> denied. The message is the error.</summary>
internal sealed class BodyDeniedException(string message) : Exception(message);
