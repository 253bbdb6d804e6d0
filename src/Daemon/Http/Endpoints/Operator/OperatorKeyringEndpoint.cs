using System.Globalization;
using System.Text;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Net.GoCompat;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/operator/keyring</c>: the gossip encryption keys.</summary>
internal sealed class OperatorKeyringEndpoint(RpcServices services)
{
    private const int RelayFactorMax = 5;

    public void Map(RouteTable routes) => routes.Add("/v1/operator/keyring", "GET,POST,PUT,DELETE", OperateAsync);

    private async ValueTask OperateAsync(HttpExchange exchange)
    {
        bool isList = HttpMethods.IsGet(exchange.Method);
        var request = new KeyringRequest();
        if (!isList && !KeyringInput.TryRead(await exchange.ReadBodyAsync(), request, out string error))
        {
            exchange.BadRequest($"Request decode failed: {error}");
            return;
        }

        if (!TryReadRelayFactor(exchange, request) || !TryReadLocalOnly(exchange, request, isList)) return;
        request.Token = exchange.Token();
        request.Operation = exchange.Method switch
        {
            "POST" => KeyringOperations.Install,
            "PUT" => KeyringOperations.Use,
            "DELETE" => KeyringOperations.Remove,
            _ => KeyringOperations.List,
        };
        RpcResult<IReadOnlyList<KeyringResponse>> result = await services.CallAsync(InternalMethods.KeyringOperation, request);
        if ((result.Error ?? FindError(result.Value)) is { } problem) exchange.Error(problem);
        else if (isList) exchange.Json(result.Value, JsonLists.Writer<KeyringResponse>(RecordJson.Write));
        else exchange.Empty();
    }

    private static bool TryReadRelayFactor(HttpExchange exchange, KeyringRequest request)
    {
        if (exchange.Query.Get("relay-factor") is not { Length: > 0 } text) return true;
        if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long factor))
        {
            ReadOnlySpan<char> digits = text.AsSpan(text[0] is '-' or '+' ? 1 : 0);
            bool isNumber = !digits.IsEmpty && !digits.ContainsAnyExceptInRange('0', '9');
            string reason = isNumber ? "value out of range" : "invalid syntax";
            exchange.BadRequest($"Error parsing relay factor: strconv.Atoi: parsing {GoText.Quote(text)}: {reason}");
            return false;
        }

        request.RelayFactor = (byte)Math.Clamp(factor, 0, RelayFactorMax);
        if (factor == request.RelayFactor) return true;
        exchange.BadRequest("Invalid relay-factor: Relay factor must be in range: [0, 5]");
        return false;
    }

    private static bool TryReadLocalOnly(HttpExchange exchange, KeyringRequest request, bool isList)
    {
        if (exchange.Query.Get("local-only") is not { Length: > 0 } text) return true;
        if (!Coercions.TryFlag(text, out bool localOnly, out string error))
        {
            exchange.BadRequest($"Error parsing local-only: {error}");
            return false;
        }

        request.LocalOnly = localOnly;
        if (isList || !localOnly) return true;
        exchange.BadRequest("Invalid use of local-only: local-only can only be set for list requests");
        return false;
    }

    /// <summary>Combines the errors of all gossip pools and their members into one message. Returns null if there are none.</summary>
    private static string? FindError(IReadOnlyList<KeyringResponse> pools)
    {
        List<string> errors = [];
        foreach (KeyringResponse pool in pools)
        {
            if (pool.Error.Length == 0) continue;
            errors.Add($"{(pool.Wan ? "WAN" : $"{pool.Datacenter} (LAN)")} error: {pool.Error}");
            foreach ((string member, string message) in pool.Messages) errors.Add($"{member}: {message}");
        }

        if (errors.Count == 0) return null;
        var text = new StringBuilder(errors.Count == 1 ? "1 error occurred:" : $"{errors.Count} errors occurred:");
        foreach (string error in errors) text.Append("\n\t* ").Append(error);
        return text.Append("\n\n").ToString();
    }
}
