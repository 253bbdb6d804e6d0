using Consul.Fast.Daemon.Agent;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Helpers shared by the agent endpoints.</summary>
internal static class AgentRequests
{
    /// <summary>Completes a write request with the error, or with an empty response if there is none.</summary>
    public static void Finish(this HttpExchange exchange, string? error)
    {
        if (error is null) exchange.Empty();
        else exchange.Error(error);
    }

    /// <summary>Syncs a deregistration or a change of maintenance mode, and responds. Warns if such changes are not stored.</summary>
    public static async ValueTask FinishChangeAsync(this HttpExchange exchange, LocalAgent agent, string? error)
    {
        if (error is null) await agent.Syncer.SyncChangesNowAsync(CancellationToken.None);
        if (error is null && agent.StorageError is { } reason)
            exchange.Warn($"the change is in effect, but a restart may undo it until the agent can write its data directory: {reason}");
        exchange.Finish(error);
    }

    /// <summary>Parses <c>?enable</c> for the maintenance endpoints. Returns false if an error response has been set.</summary>
    public static bool TryReadEnable(this HttpExchange exchange, out bool enable)
    {
        enable = false;
        if (exchange.Query.Get("enable") is not { } text)
        {
            exchange.Text(StatusCodes.Status400BadRequest, "Missing value for enable");
            return false;
        }

        switch (text)
        {
            case "1" or "t" or "T" or "TRUE" or "true" or "True":
                enable = true;
                return true;
            case "0" or "f" or "F" or "FALSE" or "false" or "False":
                return true;
            default:
                exchange.Text(StatusCodes.Status400BadRequest, $"Invalid value for enable: {GoText.Quote(text)}");
                return false;
        }
    }

    /// <summary>Validates a check definition in a registration. Returns the error, or null.</summary>
    public static string? ValidateCheck(CheckType check) =>
        Checks.CheckKinds.Validate(check) is { } error ? $"Invalid check: {error}" : null;

    public static bool IsStatus(string status) => status is "passing" or "warning" or "critical";
}
