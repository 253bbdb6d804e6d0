using Consul.Fast.Storage.Generator.Model;

namespace Consul.Fast.Storage.Generator.Writing;

/// <summary>Generates the partial class that holds a host's methods.</summary>
internal static class HostCode
{
    /// <param name="addStruct">Emits the members for one struct.</param>
    /// <param name="addDispatch">Emits the member that selects a config entry kind, if the host requests the kinds.</param>
    public static string Generate(
        HostModel host, string[] usings, Action<CodeText, StructModel> addStruct,
        Action<CodeText, EquatableList<KindModel>>? addDispatch = null)
    {
        CodeText code = new CodeText().Header(host.Namespace, usings).Open($"partial class {host.Name}");
        for (int i = 0; i < host.Structs.Count; i++)
        {
            if (i > 0) code.Line();
            addStruct(code, host.Structs[i]);
        }

        if (host.Kinds.Count > 0) addDispatch?.Invoke(code.Line(), host.Kinds);
        return code.Close().ToString();
    }
}
