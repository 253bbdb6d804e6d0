namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>
/// Finds Consul servers that run beside the cluster that replaced them: those of 1.11 and later, and after an import all of them. The check
/// uses only the agent's gossip pool, because a client agent may send its RPCs to either cluster.
/// </summary>
internal sealed class OldServerDiagnosis(DoctorClient client, Diagnosis diagnosis)
{
    public async Task RunAsync()
    {
        if (await FindAsync() is not [_, ..] old) return;
        diagnosis.AddCause(
            Areas.Quorum,
            $"Consul servers are running beside the cluster that replaced them: {NameList.Format(old)}. They can elect their own leader, "
            + "serve outdated data, and accept writes that never reach this cluster. Stop and disable Consul on those hosts",
            "systemctl disable --now consul");
    }

    /// <summary>Returns the names of the old servers.</summary>
    public async Task<string[]> FindAsync()
    {
        if (!client.IsLocalDatacenter || !diagnosis.IsSelected(Areas.Quorum)) return [];
        GossipMember[] alive = [.. (await client.ListLanAsync()).Members.Where(static each => each.IsAlive)];
        if (!alive.Any(static each => each.HasCluster)) return [];
        bool isImported = alive.Any(static each => each.HasCluster && each.HasImport);
        IEnumerable<GossipMember> old = alive.Where(each => isImported ? each.IsConsulServer : each.IsNewerConsulServer);
        return [.. old.Select(static each => each.Name).Order(StringComparer.Ordinal)];
    }
}
