using System.Reflection;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Consul.Fast.Daemon.Host;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Reference;

/// <summary>Derives JSON types from the <see cref="ConsulStructAttribute"/> records and their documentation comments.</summary>
internal sealed partial class RecordTypes
{
    private static readonly Assembly[] s_assemblies = [typeof(FieldAttribute).Assembly, typeof(AgentProcess).Assembly];

    private readonly ILookup<string, Type> _records = s_assemblies.SelectMany(static assembly => assembly.GetTypes())
        .Where(IsRecord).ToLookup(static type => type.Name);

    private readonly Dictionary<string, XElement> _comments = s_assemblies
        .SelectMany(static assembly => XDocument.Load(Path.ChangeExtension(assembly.Location, "xml")).Descendants("member"))
        .DistinctBy(static member => member.Attribute("name")!.Value).ToDictionary(static member => member.Attribute("name")!.Value);

    public ApiType Describe(string name) => _records[name].ToArray() is [var type]
        ? new ApiType(name, GetSummary("T:" + type.FullName), [.. GetFields(type)])
        : throw new InvalidDataException($"{name} is neither declared in types.txt nor the name of exactly one [ConsulStruct] record");

    private IEnumerable<ApiField> GetFields(Type type)
    {
        foreach (PropertyInfo property in type.GetProperties(BindingFlags.Public | BindingFlags.Instance))
        {
            FieldAttribute options = property.GetCustomAttribute<FieldAttribute>() ?? new FieldAttribute();
            if (!property.CanWrite || options.Internal || options.NotInJson) continue;
            InlineAttribute[] inlined = [.. property.GetCustomAttributes<InlineAttribute>()];
            if (inlined.Length > 0)
            {
                foreach (ApiField field in GetInlinedFields(property.PropertyType, inlined)) yield return field;
                continue;
            }

            // Unlike indexes, the flags of a key use all 64 bits.
            string shape = property.Name.EndsWith("Ns", StringComparison.Ordinal) ? "duration"
                : property.Name == "Flags" ? "unsigned" : GetShape(new NullabilityInfoContext().Create(property));
            yield return new ApiField(
                options.Name ?? property.Name, shape, GetSummary($"P:{property.DeclaringType!.FullName}.{property.Name}"));
        }
    }

    private IEnumerable<ApiField> GetInlinedFields(Type type, InlineAttribute[] attributes)
    {
        ApiField[] fields = [.. GetFields(type)];
        string[][] names = [.. attributes.SelectMany(static attribute => attribute.Names).Select(static name => name.Split('='))];
        return names.Length == 0 ? fields
            : names.SelectMany(pair => fields.Where(field => field.Name == pair[0]).Select(field => field with { Name = pair[^1] }));
    }

    private static string GetShape(NullabilityInfo info)
    {
        Type type = Nullable.GetUnderlyingType(info.Type) ?? info.Type;
        if (type == typeof(byte[]) || type == typeof(ReadOnlyMemory<byte>)) return "base64";
        if (type.IsArray) return $"[{GetShape(info.ElementType!)}]";
        if (type.IsGenericType)
        {
            string item = GetShape(info.GenericTypeArguments[^1]);
            return type.GetGenericTypeDefinition() == typeof(SortedMap<>) ? $"{{{item}}}" : $"[{item}]";
        }

        string name = Type.GetTypeCode(type) switch
        {
            TypeCode.String => "string",
            TypeCode.Boolean => "boolean",
            TypeCode.Single or TypeCode.Double => "number",
            >= TypeCode.SByte and <= TypeCode.UInt64 => "integer",
            _ => type == typeof(GoTime) ? "time" : IsRecord(type) ? type.Name : "any",
        };
        return info.ReadState == NullabilityState.Nullable && name != "any" ? name + "?" : name;
    }

    private static bool IsRecord(Type type) => type.IsDefined(typeof(ConsulStructAttribute), inherit: false);

    /// <summary>Returns a member's summary as Markdown; empty if it has none.</summary>
    private string GetSummary(string member)
    {
        IEnumerable<XNode> nodes = _comments.GetValueOrDefault(member)?.Element("summary")?.Nodes() ?? [];
        string text = string.Concat(nodes.Select(static node => node switch
        {
            XElement element when element.Attribute("cref") is { } target => FormatReference(target.Value),
            XElement element => $"`{element.Attributes().FirstOrDefault()?.Value ?? element.Value}`",
            _ => ((XText)node).Value,
        }));
        return Whitespace().Replace(ImplementationRemark().Replace(text, ""), " ").Trim();
    }

    /// <summary>Returns the values of a string constant or of a class of constants, and the name of any other member.</summary>
    private static string FormatReference(string member)
    {
        string name = member[2..].Split('(')[0];
        string shortName = name.Split('.')[^1];
        bool isField = member[0] == 'F';
        string typeName = isField ? name[..^(shortName.Length + 1)] : name;
        string[] values =
        [
            .. from assembly in s_assemblies
               let type = assembly.GetType(typeName)
               where type is not null && (isField || type.IsAbstract)
               from constant in type.GetFields()
               where constant.IsLiteral && (!isField || constant.Name == shortName)
               let value = constant.GetRawConstantValue() as string
               where !string.IsNullOrEmpty(value)
               select value,
        ];
        return ReferencePage.CodeList(values.Length > 0 ? values : [shortName]);
    }

    [GeneratedRegex(@"\s+")]
    private static partial Regex Whitespace();

    [GeneratedRegex(@"\b(Immutable|Thread safe|Has no side effects|A singleton record)\.")]
    private static partial Regex ImplementationRemark();
}
