using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Commands;

/// <summary>PreparedQuery.Apply.</summary>
[ConsulStruct]
public sealed record PreparedQueryRequest : OrderedWrite, IIdentifiedWrite, ICommandRequest
{
    public const string Create = "create";
    public const string Update = "update";
    public const string Delete = "delete";

    public string Datacenter { get; init; } = "";

    public string Op { get; init; } = "";

    public PreparedQuery? Query { get; init; }

    public string Token { get; init; } = "";

    [Field("WriteID", Level = WriteId.Level, Feature = WriteId.FeatureName, NotInJson = true)]
    public WriteId? WriteId { get; init; }

    IDatacenterRequest IDatacenterRequest.WithoutToken() => this with { Token = "" };

    IIdentifiedWrite IIdentifiedWrite.WithWriteId(WriteId? id) => this with { WriteId = id };
}
