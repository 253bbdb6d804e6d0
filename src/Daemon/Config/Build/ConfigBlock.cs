using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Reads the keys of a decoded block. Invalid values are added to the reader's errors.</summary>
internal sealed class ConfigBlock(ConfigObject block, ConfigReader reader) : BlockFields
{
    public override bool Has(string key) => block[key] is not null;

    public override string Text(string key, string? alias = null) => block[key] as string ?? "";

    public override bool Flag(string key, string? alias = null) => block[key] is true;

    public override long Int(string key, string? alias = null, long value = 0) =>
        block[key] is long number ? Math.Clamp(number, int.MinValue, int.MaxValue) : value;

    /// <summary>Errors name a check, because checks are the only definitions with durations.</summary>
    public override long DurationNs(string key, string? alias = null) =>
        Has(key) ? reader.DurationNs($"check[{Text("id")}].{key}", Text(key)) : 0;

    public override IReadOnlyList<string>? Strings(string key, string? alias = null) => Strings(block[key]);

    public override SortedMap<string>? StringMap(string key) => Map(key, static value => (string)value);

    public override SortedMap<IReadOnlyList<string>?>? StringListMap(string key) => Map(key, Strings);

    public override FreeMap? FreeMap(string key) => block[key] is ConfigObject map ? ToFreeMap(map) : null;

    public override T? Block<T>(string key, Func<BlockFields, T> read)
        where T : class => block[key] is ConfigObject inner ? Read(inner, read) : null;

    public override IReadOnlyList<T>? Blocks<T>(string key, Func<BlockFields, T> read) =>
        block[key] is List<object?> list ? [.. list.OfType<ConfigObject>().Select(inner => Read(inner, read))] : null;

    public override SortedMap<T>? BlockMap<T>(string key, Func<BlockFields, T> read) => Map(key, value => Read((ConfigObject)value, read));

    public override void ReportError(string error) => reader.Errors.Add(error);

    public static FreeMap ToFreeMap(ConfigObject map) =>
        new(map.Pairs.Select(static pair => KeyValuePair.Create(pair.Key, Free(pair.Value))));

    private static object? Free(object? value) => value switch
    {
        ConfigObject map => ToFreeMap(map),
        List<object?> list => (object?[])[.. list.Select(Free)],
        _ => value,
    };

    private static IReadOnlyList<string>? Strings(object? value) => value is List<object?> list ? [.. list.OfType<string>()] : null;

    private T Read<T>(ConfigObject inner, Func<BlockFields, T> read) => read(new ConfigBlock(inner, reader));

    private SortedMap<T>? Map<T>(string key, Func<object, T> read) => block[key] is ConfigObject map
        ? SortedMap<T>.Create(map.Pairs.Select(pair => KeyValuePair.Create(pair.Key, read(pair.Value!)))) : null;
}
