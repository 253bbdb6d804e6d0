using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Login;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.ConfigEntries.Core;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State.Downgrade;

namespace Consul.Fast.Daemon.Compatibility;

/// <summary>
/// Finds the content of a Consul snapshot that is restored unchanged but stops working. It observes the records while the snapshot is read,
/// so its results are complete only afterwards. Not thread safe.
/// </summary>
internal sealed class SnapshotCompatibility
{
    /// <summary>The warning for a server without <c>connect.enabled</c> if <see cref="UsesMesh"/> is true.</summary>
    public const string MeshDisabled = "the snapshot has mesh services, but the CA will sign no certificates until connect.enabled is true";

    /// <summary>The warning for a server without <c>peering.enabled</c> if <see cref="UsesPeering"/> is true.</summary>
    public const string PeeringDisabled =
        "the snapshot has peerings, but no services are exchanged with cluster peers until peering.enabled is true";

    /// <summary>The level to which a snapshot is converted if it <see cref="MayOmitPeerings"/>.</summary>
    public const int LevelWithoutPeerings = ClusterPeering.Level - 1;

    private readonly SortedSet<string> _unsupported = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _notes = new(StringComparer.Ordinal);
    private string? _caProblem;
    private bool _hasCa;
    private bool _hasMeshServices;
    private bool _hasVirtualIps;

    /// <summary>A Consul.Fast snapshot is a backup, whose restore takes nothing away and must always succeed.</summary>
    private bool _isFromConsulFast;

    /// <summary>Why a cluster must not move with this snapshot; null if it may.</summary>
    public string? Error => _isFromConsulFast ? null : _caProblem;

    /// <summary>One sentence for each thing that stops working, apart from <see cref="Error"/>.</summary>
    public IReadOnlyList<string> Warnings => !_isFromConsulFast ? [.. _unsupported] : _caProblem is null ? [] : [_caProblem];

    /// <summary>One sentence for each thing that stops working only on some of Consul's agents, which a snapshot cannot show.</summary>
    public IReadOnlyList<string> Notes => _isFromConsulFast ? [] : [.. _notes];

    /// <summary>The error, the warnings and the notes, for a restore that proceeds regardless.</summary>
    public IReadOnlyList<string> Findings => Error is { } error ? [error, .. Warnings, .. Notes] : [.. Warnings, .. Notes];

    /// <summary>Whether services depend on the CA, and therefore on <c>connect.enabled</c>.</summary>
    public bool UsesMesh => _hasCa && _hasMeshServices;

    /// <summary>Whether the snapshot has a peering that has not ended.</summary>
    public bool UsesPeering { get; private set; }

    /// <summary>Whether the snapshot is known to be from Consul 1.11 or later, whose leader turns on virtual IPs.</summary>
    public bool IsFromNewerConsul => _hasVirtualIps && !_isFromConsulFast;

    public static string DescribeOmittedPeerings(string reason) => $"the snapshot is restored without its peerings: {reason}";

    /// <summary>
    /// Returns whether the snapshot is restored without its peerings if the state level cannot rise for them. Earlier releases restored
    /// Consul's snapshots that way. A backup of Consul.Fast is restored completely or not at all.
    /// </summary>
    public bool MayOmitPeerings(SnapshotLevel content) => !_isFromConsulFast && content.Required == ClusterPeering.Feature;

    public void Observe(object record)
    {
        switch (record)
        {
            case SystemMetadataEntry entry:
                _isFromConsulFast |= entry.Key == SystemMetadataEntry.ClusterId;
                _hasVirtualIps |= entry.Key == SystemMetadataEntry.VirtualIps;
                break;
            case CAConfiguration { Provider.Length: > 0 } ca:
                (_hasCa, _caProblem) = (true, CheckCa(ca));
                break;
            case AclAuthMethod method when LoginMethods.CheckType(method.Type) is not null:
                Add($"logins with auth method {GoText.Quote(method.Name)} will fail, because its type {method.Type} is not supported");
                break;
            case ClusterPeering { IsActive: true }:
                UsesPeering = true;
                break;
            case RegisterRequest { Service: { } service }:
                ObserveService(service);
                break;
            case IConfigEntry entry:
                ObserveEntry(entry);
                break;
        }
    }

    private static string? CheckCa(CAConfiguration ca)
    {
        const string Effect = "the CA could not sign certificates, so the mesh would fail as they expire";
        if (!CaProviders.IsSupported(ca.Provider))
        {
            return $"{Effect}: its provider {GoText.Quote(ca.Provider)} is not supported; first rotate the Consul cluster to the provider "
                + $"{CaProviders.Supported} with \"consul connect ca set-config\", then save a new snapshot";
        }

        // A snapshot does not say whether its datacenter is the primary one.
        return CaProviders.ValidateSettings(ca, isPrimary: false) is { } invalid
            ? $"{Effect}: {invalid}; first correct that with \"consul connect ca set-config\", then save a new snapshot" : null;
    }

    private void ObserveEntry(IConfigEntry entry)
    {
        Add(InactiveSettings.Describe(entry));
        foreach (ApiGatewayListener listener in (entry as ApiGatewayConfigEntry)?.Listeners ?? [])
        {
            if (listener.Protocol is "http" or "tcp") continue;
            Add($"listener {GoText.Quote(listener.Name)} of API gateway {GoText.Quote(entry.Name)} stays closed, "
                + $"because its protocol {listener.Protocol} is not supported");
        }

        if (entry is not ServiceIntentionsConfigEntry intentions) return;
        foreach (Intention intention in IntentionList.Flatten(intentions).Where(IntentionList.HasNewerHeaderMatches))
        {
            _notes.Add($"the intention from {GoText.Quote(intention.SourceName)} to {GoText.Quote(intention.DestinationName)} uses "
                + "Contains or IgnoreCase, so it denies all requests on Consul agents that are older than 1.20.1, "
                + "or that do not connect from their gossip address");
        }
    }

    private void ObserveService(NodeService service)
    {
        _hasMeshServices |= service.Kind.Length > 0 || service.Connect is { Native: true };
        if (service is { Kind.Length: > 0, Proxy: { } proxy })
            Add(InactiveSettings.DescribeProxy($"service {GoText.Quote(service.Service)}", proxy));
    }

    private void Add(string? sentence)
    {
        if (sentence is not null) _unsupported.Add(sentence);
    }
}
