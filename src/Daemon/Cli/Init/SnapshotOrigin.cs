using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Inspection;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>Where a snapshot was taken, as far as its servers' catalog entries and its tokens show.</summary>
internal sealed class SnapshotOrigin
{
    private readonly SortedSet<string> _datacenters = new(StringComparer.Ordinal);
    private readonly HashSet<string> _secrets = new(StringComparer.Ordinal);

    /// <exception cref="InvalidDataException">The state cannot be restored.</exception>
    public SnapshotOrigin(Stream state) => _ = ScratchState.Restore(state, Observe);

    /// <summary>Whether the cluster had peerings, which a restore pauses by default.</summary>
    public bool HasPeerings { get; private set; }

    /// <param name="secrets">The tokens that the cluster's directory has, or has had.</param>
    /// <exception cref="CommandException">The snapshot is from another datacenter or cluster.</exception>
    public void Check(string datacenter, IEnumerable<string> secrets)
    {
        if (_datacenters.Count > 0 && !_datacenters.Contains(datacenter))
        {
            throw new CommandException($"The snapshot is from datacenter {_datacenters.Min}, not {datacenter}. Use one that was saved "
                + $"with -datacenter={datacenter}, or by one of its servers. Nothing was written.");
        }

        if (_secrets.Count == 0 || _secrets.Overlaps(secrets)) return;
        throw new CommandException("The snapshot is from another cluster: it has none of the tokens in this directory. To use it anyway, "
            + "put its management token into admin/management.token. Nothing was written.");
    }

    private void Observe(object record)
    {
        if (record is RegisterRequest { Service.Service: "consul", Datacenter: { Length: > 0 } name }) _datacenters.Add(name);
        else if (record is AclToken { SecretId: not AclToken.AnonymousSecret } token) _secrets.Add(token.SecretId);
        else if (record is ClusterPeering) HasPeerings = true;
    }
}
