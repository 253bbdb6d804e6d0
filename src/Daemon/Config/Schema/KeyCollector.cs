using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Schema;

/// <summary>Records the keys that a definition reader requests, which are the keys allowed in its block.</summary>
internal sealed class KeyCollector : BlockFields
{
    /// <summary>Blocks that occur in several places and nest recursively. Their keys are listed only once, under these paths.</summary>
    private static readonly Dictionary<Type, string> s_homes = new()
    {
        [typeof(CheckType)] = "check",
        [typeof(ServiceDefinition)] = "service",
    };

    private readonly string _path;
    private readonly List<ConfigKey> _keys;

    private KeyCollector(string path, List<ConfigKey> keys)
    {
        _path = path;
        _keys = keys;
    }

    /// <summary>Returns the keys under a path.</summary>
    public static IReadOnlyList<ConfigKey> Below<T>(string path, Func<BlockFields, T> read)
    {
        var keys = new List<ConfigKey>();
        read(new KeyCollector(path, keys));
        return keys;
    }

    public override bool Has(string key) => false;

    public override string Text(string key, string? alias = null) => Add(key, KeyType.String, alias, "");

    public override bool Flag(string key, string? alias = null) => Add(key, KeyType.Bool, alias, false);

    public override long Int(string key, string? alias = null, long value = 0) => Add(key, KeyType.Int, alias, value);

    public override long DurationNs(string key, string? alias = null) => Add(key, KeyType.Duration, alias, 0L);

    public override IReadOnlyList<string>? Strings(string key, string? alias = null) =>
        Add<IReadOnlyList<string>?>(key, KeyType.StringList, alias, null);

    public override SortedMap<string>? StringMap(string key) => Add<SortedMap<string>?>(key, KeyType.StringMap, null, null);

    public override SortedMap<IReadOnlyList<string>?>? StringListMap(string key) =>
        Add<SortedMap<IReadOnlyList<string>?>?>(key, KeyType.StringListMap, null, null);

    public override FreeMap? FreeMap(string key) => Add<FreeMap?>(key, KeyType.FreeMap, null, null);

    public override T? Block<T>(string key, Func<BlockFields, T> read)
        where T : class
    {
        AddBlock(key, KeyType.Block, "", read);
        return null;
    }

    public override IReadOnlyList<T>? Blocks<T>(string key, Func<BlockFields, T> read)
    {
        AddBlock(key, KeyType.BlockList, "[]", read);
        return null;
    }

    public override SortedMap<T>? BlockMap<T>(string key, Func<BlockFields, T> read)
    {
        AddBlock(key, KeyType.BlockMap, ".<name>", read);
        return null;
    }

    public override void ReportError(string error)
    {
        // No values are set, so errors are meaningless here.
    }

    private void AddBlock<T>(string key, KeyType type, string item, Func<BlockFields, T> read)
    {
        string? home = s_homes.GetValueOrDefault(typeof(T));
        _keys.Add(KeyTable.ForDefinition($"{_path}.{key}", type, like: home));
        if (home is null) read(new KeyCollector($"{_path}.{key}{item}", _keys));
    }

    private T Add<T>(string key, KeyType type, string? alias, T value)
    {
        _keys.Add(KeyTable.ForDefinition($"{_path}.{key}", type, alias));
        return value;
    }
}
