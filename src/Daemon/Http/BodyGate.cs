using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Http;

/// <summary>
/// Denies a request before its expensive body is decoded, if the token would be denied regardless of the body's content. Full authorization
/// follows after decoding.
/// </summary>
/// <param name="resources">The route requires write permission on at least one of these resources.</param>
internal sealed class BodyGate(ITokenResolver tokens, params AccessResource[] resources)
{
    /// <summary>
    /// Gates the routes that the local datacenter authorizes. Writes of ACLs, config entries and intentions are authorized by the primary
    /// datacenter, where the same token can have other policies.
    /// </summary>
    public static void AddTo(RouteTable routes, ITokenResolver tokens)
    {
        if (!tokens.IsEnabled) return;
        foreach (Route route in routes.Routes)
        {
            route.BodyGate = route.Pattern switch
            {
                "/v1/catalog/register" or "/v1/catalog/deregister" or "/v1/agent/service/register" or "/v1/agent/check/register"
                    or "/v1/agent/check/update/" => new(tokens, AccessResource.Node, AccessResource.Service),
                "/v1/coordinate/update" => new(tokens, AccessResource.Node),
                "/v1/session/create" => new(tokens, AccessResource.Session),
                _ => null,
            };
        }
    }

    /// <returns>The error, or null to decode the body.</returns>
    public async ValueTask<string?> CheckAsync(HttpExchange exchange, ReadOnlyMemory<byte> body)
    {
        string local = exchange.Options.Datacenter;
        if ((exchange.Datacenter() is { Length: > 0 } asked && asked != local) || NamesOtherDatacenter(body.Span, local)) return null;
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
