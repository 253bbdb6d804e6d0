using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.ConfigEntries;

/// <summary>Changes to the headers of an HTTP request or response.</summary>
[ConsulStruct("HTTPHeaderModifiers")]
public sealed record HttpHeaderModifiers : IOptionalBlock
{
    [Field(OmitEmpty = true)]
    public SortedMap<string>? Add { get; init; }

    [Field(OmitEmpty = true)]
    public SortedMap<string>? Set { get; init; }

    [Field(OmitEmpty = true)]
    public IReadOnlyList<string>? Remove { get; init => field = OptionalBlock.OrNull(value); }

    bool IOptionalBlock.IsEmpty => Add is not { Count: > 0 } && Set is not { Count: > 0 } && Remove is null;
}
