using Consul.Fast.Storage.Generator.Model;

namespace Consul.Fast.Storage.Generator.Writing;

/// <summary>Generates the list of config entry kinds, and the members of <c>IConfigEntry</c> that are the same for every kind.</summary>
internal static class KindCode
{
    public static string Generate(EquatableList<KindModel> kinds)
    {
        CodeText code = new CodeText().Header(KindModel.Namespace).Open($"partial class {KindModel.ListClass}");
        code.Open("private static ConfigEntryKind[] Declare() => new ConfigEntryKind[]");
        foreach (KindModel kind in kinds)
        {
            string fields = kind.HasName ? $"Kind = \"{kind.Kind}\", Name = name" : "";
            code.Line($"new(new ConfigEntryAttribute(\"{kind.Kind}\") {{ {kind.Options} }},");
            code.Line($"    static name => new {kind.Name} {{ {fields} }},");
            code.Line($"    static (writer, entry) => {kind.Name}Codec.Write(writer, ({kind.Name})entry),");
            code.Line($"    {kind.Name}Codec.Read),");
        }

        code.Close(";").Close();
        foreach (KindModel kind in kinds)
        {
            code.Line().Open($"partial record {kind.Name}");
            code.Line($"string IConfigEntry.EntryKind => \"{kind.Kind}\";").Line();
            code.Line("public IConfigEntry WithIndexes(ulong createIndex, ulong modifyIndex) =>");
            code.Line("    this with { CreateIndex = createIndex, ModifyIndex = modifyIndex };").Close();
        }

        return code.ToString();
    }
}
