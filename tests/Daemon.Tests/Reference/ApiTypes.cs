using System.Text.Json;

namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary>A named JSON type: an object with fields, or an alias of another shape.</summary>
/// <param name="Alias">Empty for an object.</param>
internal sealed record ApiType(string Name, string Text, IReadOnlyList<ApiField> Fields, string Alias = "");

/// <summary>The JSON types of the API. A type is derived from its record, unless <c>types.txt</c> declares it.</summary>
internal sealed class ApiTypes(IReadOnlyList<DataBlock> declared)
{
    private readonly RecordTypes _records = new();

    public ApiType this[string name]
    {
        get
        {
            if (declared.SingleOrDefault(block => block.Name == name) is not { } block) return _records.Describe(name);
            IEnumerable<ApiField> inherited = block.GetAll("include").SelectMany(other => this[other].Fields);
            ApiType record = block["record"] is { Length: > 0 } source ? _records.Describe(source) : new ApiType(name, "", []);
            ApiField[] own = [.. block.GetAll("field").Select(ApiField.Parse)];
            IEnumerable<ApiField> fields = record.Fields.Concat(own).Concat(inherited).DistinctBy(static other => other.Name)
                .Where(other => !block.GetWords("omit").Contains(other.Name))
                .Select(other => own.FirstOrDefault(replacement => replacement.Name == other.Name) ?? other);
            return new ApiType(name, block["text"] is { Length: > 0 } text ? text : record.Text, [.. fields], block["alias"]);
        }
    }

    public IEnumerable<ApiType> FindReachable(IEnumerable<string> shapes)
    {
        var found = new SortedDictionary<string, ApiType>(StringComparer.OrdinalIgnoreCase);
        var pending = new Queue<string>(shapes);
        while (pending.TryDequeue(out string? shape))
        {
            foreach (string name in Shape.Parse(shape).GetNames().Where(name => !found.ContainsKey(name)))
            {
                ApiType type = found[name] = this[name];
                foreach (ApiField field in type.Fields) pending.Enqueue(field.Shape);
                if (type.Alias.Length > 0) pending.Enqueue(type.Alias);
            }
        }

        return found.Values;
    }

    /// <summary>Returns one message for each undocumented field and each value of the wrong type.</summary>
    public IEnumerable<string> FindMismatches(Shape shape, JsonElement value, string path) => (shape, value.ValueKind) switch
    {
        (Shape.Optional or Shape.ArrayOf or Shape.MapOf, JsonValueKind.Null) => [],
        (Shape.Optional optional, _) => FindMismatches(optional.Value, value, path),
        (Shape.Union union, _) => union.Cases.Select(each => FindMismatches(each, value, path).ToArray()).MinBy(static all => all.Length)!,
        (Shape.ArrayOf array, JsonValueKind.Array) =>
            value.EnumerateArray().SelectMany(item => FindMismatches(array.Item, item, path + "[]")),
        (Shape.MapOf map, JsonValueKind.Object) =>
            value.EnumerateObject().SelectMany(item => FindMismatches(map.Value, item.Value, path + ".*")),
        (Shape.Named named, _) => FindMismatches(this[named.Name], value, path),
        (Shape.Primitive primitive, var kind) when Accepts(primitive.Name, kind) => [],
        _ => [$"{path} is {value.ValueKind}, but is documented as {shape}"],
    };

    private IEnumerable<string> FindMismatches(ApiType type, JsonElement value, string path)
    {
        if (type.Alias.Length > 0) return FindMismatches(Shape.Parse(type.Alias), value, path);
        if (value.ValueKind != JsonValueKind.Object) return [$"{path} is {value.ValueKind}, but is documented as {type.Name}"];
        return value.EnumerateObject().SelectMany(property => type.Fields.FirstOrDefault(field => field.Name == property.Name) is { } field
            ? FindMismatches(Shape.Parse(field.Shape), property.Value, $"{path}.{property.Name}")
            : [$"{path}.{property.Name} ({property.Value.ValueKind}) is not a field of [type {type.Name}] in types.txt"]);
    }

    private static bool Accepts(string primitive, JsonValueKind kind) => primitive switch
    {
        "string" or "time" => kind == JsonValueKind.String,
        "base64" => kind is JsonValueKind.String or JsonValueKind.Null,
        "integer" or "unsigned" or "number" => kind == JsonValueKind.Number,
        "duration" => kind is JsonValueKind.String or JsonValueKind.Number,
        "boolean" => kind is JsonValueKind.True or JsonValueKind.False,
        "object" => kind is JsonValueKind.Object or JsonValueKind.Null,
        _ => primitive == "any",
    };
}
