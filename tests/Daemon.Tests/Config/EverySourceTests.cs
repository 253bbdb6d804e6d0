using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Origins;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>Sets every key of the key table in every source, under each of its names.</summary>
public sealed class EverySourceTests : IDisposable
{
    /// <summary>With single underscores, these keys have the name of another key, or of a variable that Kubernetes sets.</summary>
    private static readonly string[] s_needTwoUnderscores =
        ["acl.disabled_ttl", "check.output_max_size", "service.port", "service.proxy.local_service_port"];

    /// <summary>These names also set or imply another key.</summary>
    private static readonly string[] s_withSideEffects = ["acl_datacenter", "acl_replication_token", "tls.defaults.verify_incoming"];

    private readonly string _folder = Directory.CreateTempSubdirectory("consul-fast-sources-").FullName;
    private readonly Dictionary<string, string> _files = [];

    /// <summary>In the documented order of precedence.</summary>
    private enum Source { File, Variable, HclVariable, Flag, SetFlag, HclFlag }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Trait("Suite", "Long")]
    public void Every_key_has_one_meaning_and_the_documented_precedence() =>
        Assert.All(KeyTableTests.SingleSettings.Where(static key => key.Type != KeyType.Block), key =>
        {
            string sample = KeyTableTests.GetSample(key);
            Input[] inputs = [.. Spell(key, sample)];
            string expected = GetOutcome(key, inputs[0]);
            Assert.All(inputs.Skip(1), input => Assert.Equal(expected, GetOutcome(key, input)));

            // Definitions and list items are merged as a whole, which the keys of their lists cover.
            if (key.Path.AsSpan().ContainsAny('[', '<') || key.Path.Split('.') is ["service" or "check", ..]) return;
            if (key.Effect is KeyEffect.Rejected or KeyEffect.MissingGuard) return;
            Assert.StartsWith(nameof(AgentConfig), expected, StringComparison.Ordinal);
            if (key.Type is KeyType.StringList or KeyType.BlockList or KeyType.FreeMapList) AssertConcatenation(key, inputs);
            else Assert.All(FindNames(key), other => AssertPrecedence(key, inputs, other, sample, expected));
        });

    private void AssertPrecedence(ConfigKey key, Input[] inputs, ConfigKey other, string sample, string alone)
    {
        string expected = alone;
        if (other != key)
        {
            Input underOtherName = Spell(other, sample).First();
            if (!s_withSideEffects.Intersect([key.Path, other.Path]).Any()) Assert.Equal(alone, GetOutcome(key, underOtherName));
            expected = GetOutcome(key, underOtherName, inputs[0]);
        }

        Input[] losers = [.. Spell(other, Vary(JsonNode.Parse(sample)!).ToJsonString())];
        Assert.All(Pair(losers, inputs), pair =>
        {
            bool followsConsul = key.LegacyOf is not null && other.LegacyOf is null
                && pair is (Low: { Source: Source.File or Source.Flag }, High: { Source: Source.HclFlag });
            string outcome = GetOutcome(key, pair.Low, pair.High);
            Assert.Equal(followsConsul ? GetOutcome(key, losers[0], inputs[0]) : expected, outcome);
            if (followsConsul) Assert.NotEqual(expected, outcome);
        });
    }

    private void AssertConcatenation(ConfigKey key, Input[] inputs)
    {
        // Two equal replication rules conflict.
        if (key.Path == "kv_replication") return;
        Source[] order = key.Type == KeyType.StringList && key.Name == key.Path
            ? [Source.Flag, Source.SetFlag, Source.Variable, Source.File, Source.HclVariable, Source.HclFlag] : Enum.GetValues<Source>();
        Input[] sorted = [.. inputs.DistinctBy(static input => input.Source).OrderBy(input => Array.IndexOf(order, input.Source))];
        LoadedConfig loaded = Load(key, sorted);
        string[] origins = GetOrigins(loaded);
        Assert.Equal(sorted.SelectMany(input => GetOrigins(Load(key, input))), origins);
        Assert.Equal(origins.Length, Assert.IsType<List<object?>>(loaded.Source.At(SchemaNode.Root.PathTo(key.Path))).Count);

        string[] GetOrigins(LoadedConfig config) =>
            [.. SettingOrigins.Trace(config).Where(each => each.Key.Split('[')[0] == key.Path).Select(static each => each.Value.Origin)];
    }

    private static IEnumerable<(Input Low, Input High)> Pair(Input[] lower, Input[] higher) =>
        from low in lower.DistinctBy(static input => input.Source)
        from high in higher.DistinctBy(static input => input.Source)
        where low.Source < high.Source
        select (low, high);

    /// <summary>Returns the key itself, and all names whose whole effect it can override.</summary>
    private static IEnumerable<ConfigKey> FindNames(ConfigKey key)
    {
        return KeyTable.All().Where(other => Array.TrueForAll(GetTargets(other), GetTargets(key).Contains));

        static string[] GetTargets(ConfigKey name) => name.Replaces ?? [name.LegacyOf ?? name.Path];
    }

    /// <summary>Returns another value of the same type. It need not be valid, because it is overridden.</summary>
    private static JsonNode Vary(JsonNode value) => value.GetValueKind() switch
    {
        JsonValueKind.True => false,
        JsonValueKind.Number => 1,
        JsonValueKind.Array => new JsonArray("other"),
        JsonValueKind.Object => new JsonObject(value.AsObject().Select(static pair => KeyValuePair.Create(pair.Key, (JsonNode?)Vary(pair.Value!)))),
        _ => "other",
    };

    /// <summary>Returns every way to set a key, starting with a file. A key within a list item is set through its list.</summary>
    private IEnumerable<Input> Spell(ConfigKey key, string sample)
    {
        string json = key.Path == "service.kind" ? """{"service":{"kind":"ingress-gateway"}}""" : ConfigText.Wrap(key.Path, sample);
        string path = key.Path.Split("[]")[0].Replace("<name>", "some", StringComparison.Ordinal);
        JsonNode value = ConfigKey.Segments(path).Aggregate(JsonNode.Parse(json)!, static (block, name) => block[name]!);
        string text = key.Path.Contains('[', StringComparison.Ordinal) ? value.ToString() : key.Type switch
        {
            KeyType.StringList => string.Join(',', value.AsArray()),
            KeyType.StringMap => string.Join(',', value.AsObject().Select(static pair => $"{pair.Key}:{pair.Value}")),
            _ => value.ToString(),
        };
        yield return new(Source.File, "-config-file", Write(json));
        yield return new(Source.HclVariable, "CONSUL_FAST_HCL", json);
        yield return new(Source.HclFlag, "-hcl", json);
        string[] names = key.Alias is not null && path == key.Path ? [path, path[..^key.Name.Length] + key.Alias] : [path];
        foreach (string name in names)
        {
            string variable = EnvironmentSource.KeyVariable(name).Replace("SOME", "some", StringComparison.Ordinal);
            yield return new(Source.SetFlag, "-set", $"{name}={text}");
            yield return new(Source.Variable, variable, text);
            if (name != "auto_config.intro_token") yield return new(Source.Variable, variable + "_FILE", Write(value + "\n"));
            if (name.Contains('.', StringComparison.Ordinal) && !s_needTwoUnderscores.Contains(name))
                yield return new(Source.Variable, variable.Replace("__", "_", StringComparison.Ordinal), text);
        }

        foreach (AgentFlag flag in FlagTable.All.Where(flag => flag.Path == path))
        {
            yield return new(Source.Flag, "-" + flag.Name, text);
            yield return new(Source.Variable, EnvironmentSource.Variable(flag.Name), text);
        }
    }

    /// <summary>Returns the runtime configuration and the effective settings, which include those without effect; or the error.</summary>
    private string GetOutcome(ConfigKey key, params Input[] inputs)
    {
        try
        {
            LoadedConfig loaded = Load(key, inputs);
            return ConfigText.Dump(loaded.Config)
                + string.Concat(SettingOrigins.Trace(loaded).Select(static each => $" {each.Key}={GoValueText.Format(each.Value.Redacted)}"));
        }
        catch (ConfigException ex)
        {
            return ex.Message;
        }
    }

    private LoadedConfig Load(ConfigKey key, params Input[] inputs)
    {
        var setup = new ConfigSetup { Files = { Write("server = true data_dir = \"/tmp/consul-fast-none\" bind_addr = \"127.0.0.1\"") } };
        setup.Files.AddRange(KeyTableTests.GetPrerequisites(key.Path).Select(Write));
        foreach (Input input in inputs.Where(static input => input.Name[0] != '-')) setup.Variables[input.Name] = input.Value;
        return setup.Load([.. inputs.Where(static input => input.Name[0] == '-').Select(static input => $"{input.Name}={input.Value}")]);
    }

    private string Write(string text)
    {
        if (_files.TryAdd(text, Path.Combine(_folder, $"{_files.Count}.hcl"))) File.WriteAllText(_files[text], text);
        return _files[text];
    }

    /// <param name="Name">A flag with its dash, or a variable.</param>
    private sealed record Input(Source Source, string Name, string Value);
}
