using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>Checks the key prefixes that the leader replicates from other datacenters.</summary>
internal sealed class KvReplicationDiagnosis(DoctorClient client, Diagnosis diagnosis, Remedies remedies)
{
    private const string StatusPath = "/v1/operator/kv-replication";
    private const int LagToleranceSeconds = 30;

    public async Task RunAsync()
    {
        if (!diagnosis.IsSelected(Areas.Replication)) return;
        Reply reply = await client.GetAsync(StatusPath);
        if (reply.TryRead(static root => root.Items().Select(FindProblem).ToArray(), out string?[]? problems, out string error))
        {
            if (problems.Length > 0) diagnosis.MarkChecked(Areas.Replication);
            foreach (string problem in problems.OfType<string>())
                diagnosis.AddWarning(Areas.Replication, problem, remedies.FormatCurl(StatusPath));
        }
        else if (reply.Status != 404 && !RpcErrors.IsUnknownMethod(error))
        {
            // Otherwise, the agent or the leader is too old to replicate keys.
            diagnosis.MarkUnknown([Areas.Replication], error, "operator:read");
        }
    }

    private static string? FindProblem(JsonElement status)
    {
        string subject = $"replication of {status.Text("Prefix")} from {status.Text("SourceDatacenter")}";
        double lag = status.Field("LagSeconds").Real();
        string error = status.Text("Error");
        if (status.Field("InCycle").ValueKind == JsonValueKind.True) return $"{subject} is stopped: {error}";
        if (error.Length > 0) return $"{subject} is failing, and lags by {lag:F0} s: {error}";
        if (lag > LagToleranceSeconds) return $"{subject} lags by {lag:F0} s";
        ulong retained = status.Number("RetainedKeys");
        return retained == 0 ? null : $"{subject} retains keys that the source lacks ({retained}), because {status.Text("RetainedReason")}";
    }
}
