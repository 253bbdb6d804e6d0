using System.Collections;
using System.Reflection;
using System.Text;
using Consul.Fast.Daemon.Config.Schema;

namespace Consul.Fast.Daemon.Tests.Config;

/// <summary>Reads and writes the text forms of keys and configurations for the tests of the key table.</summary>
internal static class ConfigText
{
    /// <summary>Reads the rows of a tab-separated file in <c>Vectors</c>.</summary>
    public static IEnumerable<string[]> Rows(string file) =>
        File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Vectors", file)).Select(static line => line.Split('\t'));

    /// <summary>Returns the JSON that sets one key, including its enclosing blocks and any fields they require.</summary>
    public static string Wrap(string path, string value)
    {
        if (path.StartsWith("kv_replication", StringComparison.Ordinal)) return WrapReplicationRule(path, value);
        foreach (string level in ConfigKey.Segments(path).Reverse())
        {
            bool item = level.EndsWith("[]", StringComparison.Ordinal);
            string name = level switch { "<name>" => "some", _ when item => level[..^2], _ => level };
            value = item ? $"{{\"{name}\":[{value}]}}" : $"{{\"{name}\":{value}}}";
        }

        return path == "service.kind" ? """{"service":{"kind":"mesh-gateway","port":1}}""" : value;
    }

    /// <summary>Adds the keys that every rule requires.</summary>
    private static string WrapReplicationRule(string path, string value)
    {
        var keys = new Dictionary<string, string> { ["source_datacenter"] = "\"other\"", ["prefix"] = "\"z/\"" };
        if (ConfigKey.Segments(path) is [_, var name]) keys[name] = value;
        return $$"""{"kv_replication":[{ {{string.Join(',', keys.Select(static key => $"\"{key.Key}\":{key.Value}"))}} }]}""";
    }

    /// <summary>Formats all values of a record recursively.</summary>
    public static string Dump(object? value)
    {
        switch (value)
        {
            case null: return "null";
            case string or ValueType or System.Net.IPAddress or System.Net.IPEndPoint:
                PropertyInfo[] parts = value.GetType().Name.StartsWith("KeyValuePair", StringComparison.Ordinal) ? value.GetType().GetProperties() : [];
                return parts.Length == 0 ? value.ToString()! : string.Join('=', parts.Select(part => Dump(part.GetValue(value))));
            case IEnumerable list: return $"[{string.Join(',', list.Cast<object?>().Select(Dump))}]";
            default:
                var text = new StringBuilder(value.GetType().Name);
                foreach (PropertyInfo property in value.GetType().GetProperties(BindingFlags.Instance | BindingFlags.Public))
                {
                    if (property.GetIndexParameters().Length == 0) text.Append($"{{{property.Name}:{Dump(property.GetValue(value))}}}");
                }

                return text.ToString();
        }
    }
}
