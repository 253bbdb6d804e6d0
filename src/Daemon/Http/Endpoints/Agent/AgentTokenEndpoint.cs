using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Net.GoCompat;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary><c>/v1/agent/token/</c>: updates the agent's ACL tokens at runtime.</summary>
/// <param name="isControlled">Returns whether ACLs are enabled. Tokens cannot be set otherwise.</param>
internal sealed class AgentTokenEndpoint(TokenStore tokens, Func<bool> isControlled, AgentAuthorization authorization, ILogger logger)
{
    public void Map(RouteTable routes) => routes.Add(
        "/v1/agent/token/", "PUT", authorization.Writes(AccessResource.Agent, SetAsync),
        new() { Argument = PathArgument.Secret, Audit = AuditKind });

    /// <summary>A rejected request may have the secret in place of the token's kind.</summary>
    private static void AuditKind(AuditEvent log, HttpExchange exchange)
    {
        if (log.Outcome == AuditOutcome.Success) log.Add("set", "agent-token", exchange.Argument);
    }

    private async ValueTask SetAsync(HttpExchange exchange)
    {
        if (!isControlled())
        {
            exchange.Text(StatusCodes.Status401Unauthorized, AccessErrors.Disabled);
            return;
        }

        string name = exchange.Argument;
        if (!TryRead(await exchange.ReadBodyAsync(), out string token, out string error))
        {
            exchange.Text(StatusCodes.Status400BadRequest, "Request decode failed: " + error);
        }
        else if (AgentTokenKind.Find(name) is not { } kind)
        {
            exchange.NotFound($"Token {GoText.Quote(name)} is unknown");
        }
        else
        {
            string? problem = await tokens.SetAsync(kind, token);
            if (problem is null) TokenLog.Updated(logger, name);
            exchange.Finish(problem);
        }
    }

    private static bool TryRead(ReadOnlyMemory<byte> body, out string token, out string error)
    {
        token = "";
        if (!JsonInput.TryParse(body, out JsonElement root, out error)) return false;
        var fields = new JsonFields(root, "api.AgentToken");
        token = fields.String("Token");
        error = fields.Finish() ?? "";
        return error.Length == 0;
    }
}
