using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>ConfigEntry.Apply and ConfigEntry.Delete.</summary>
public sealed record ConfigEntryRequest : OrderedWrite, IIdentifiedWrite, ICommandRequest
{
    public const string Upsert = "upsert";

    /// <summary>
    /// Upserts only if the stored modify index matches that of <see cref="Entry"/>; index 0 requires that the entry does not exist.
    /// </summary>
    public const string UpsertCas = "upsert-cas";

    /// <summary>Like <see cref="UpsertCas"/>, but replaces the status of an <see cref="IStatusEntry"/>. Only the leader uses it.</summary>
    public const string UpsertWithStatusCas = "upsert-with-status-cas";
    public const string Delete = "delete";

    /// <summary>Deletes only if the stored modify index matches that of <see cref="Entry"/>.</summary>
    public const string DeleteCas = "delete-cas";

    public string Datacenter { get; init; } = "";

    public string Op { get; init; } = "";

    /// <summary>The entry to write. A delete needs only its kind and name.</summary>
    public required IConfigEntry Entry { get; init; }

    public string Token { get; init; } = "";

    public WriteId? WriteId { get; init; }

    /// <summary>The fields that were lost when an RPC was decoded, separated by commas. Never encoded.</summary>
    public string UnknownFields { get; init; } = "";

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}
