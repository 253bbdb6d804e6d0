using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>
/// Finds servers whose <c>api_version</c> differs from the others'. After an import, its default is stored in each server's data directory,
/// so a server with a new disk loses it. The servers also differ while the setting is being changed, so the finding is an advisory.
/// </summary>
internal sealed class ApiVersionDiagnosis(DoctorClient client, Diagnosis diagnosis)
{
    public async Task RunAsync()
    {
        // An operator who replaces a server waits for it with -only=cluster.
        string area = diagnosis.IsSelected(Areas.Versions) ? Areas.Versions : Areas.Membership;
        if (!diagnosis.IsSelected(area)) return;
        string[] versions =
        [
            .. from member in await ListMembersAsync()
               where member is { IsServer: true, IsAlive: true, ApiVersion: not null }
               group member.Node by member.ApiVersion!.Name into names
               orderby names.Count(), names.Key
               select $"\"{names.Key}\" on {NameList.Format([.. names.Order(StringComparer.Ordinal)])}",
        ];
        if (versions.Length < 2) return;
        diagnosis.AddAdvisory(
            area,
            $"api_version is {string.Join(", but ", versions)}. The servers then have different defaults, so a new leader can turn the "
            + $"service mesh and peering off. Set {EnvironmentSource.KeyVariable("api_version")} or api_version to the same value on all "
            + "servers, and restart those that change");
    }

    private async Task<IEnumerable<GossipMember>> ListMembersAsync()
    {
        GossipMember[] lan = (await client.ListLanAsync()).Members;
        return client.IsLocalDatacenter || lan.Any(each => each.Datacenter == client.Datacenter) ? lan
            : (await client.ListWanAsync()).Members.Where(each => each.Datacenter == client.Datacenter);
    }
}
