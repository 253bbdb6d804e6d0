using Consul.Fast.Storage.Generator.Model;
using Microsoft.CodeAnalysis;

namespace Consul.Fast.Storage.Generator.Reading;

/// <summary>Finds the structs for which a host class requests generated code.</summary>
/// <param name="isFor">Returns whether a handwritten member of the class implements the code for a struct.</param>
/// <param name="without">Fields with any of these options are skipped.</param>
/// <param name="keepsOwn">Generates code even for structs that have a handwritten member in the class.</param>
internal sealed class HostReader(Func<ISymbol, INamedTypeSymbol, bool> isFor, FieldFlags without, bool keepsOwn)
{
    /// <summary>Matches handwritten methods with this name whose parameter at index <paramref name="index"/> is the struct.</summary>
    public static HostReader ByParameter(string name, int index, FieldFlags without, bool keepsOwn) => new(
        (member, type) => member is IMethodSymbol method && method.Name == name && method.Parameters.Length > index
            && SymbolEqualityComparer.Default.Equals(method.Parameters[index].Type, type),
        without, keepsOwn);

    /// <summary>Matches handwritten members named after the struct.</summary>
    public static HostReader ByName(FieldFlags without, bool keepsOwn) =>
        new(static (member, type) => member.Name == type.Name, without, keepsOwn);

    public HostModel Read(GeneratorAttributeSyntaxContext context)
    {
        var host = (INamedTypeSymbol)context.TargetSymbol;
        var findings = new List<Finding>();
        var structs = new List<StructModel>();
        var own = new List<string>();
        var seen = new HashSet<INamedTypeSymbol>(SymbolEqualityComparer.Default);
        var waiting = new Queue<INamedTypeSymbol>();
        INamedTypeSymbol[] types = [.. context.Attributes.SelectMany(Attributes.Types)];
        INamedTypeSymbol[] kinds =
            [.. types.Where(KindReader.IsInterface).SelectMany(static type => KindReader.FindAll(type.ContainingNamespace))];
        foreach (INamedTypeSymbol named in types.Where(static type => !KindReader.IsInterface(type)).Concat(kinds))
        {
            if (Attributes.Find(named, Attributes.Struct) is null)
                findings.Add(Finding.Create(Rules.NoStruct, host, host.Name, named.Name));
            else if (seen.Add(named)) waiting.Enqueue(named);
        }

        while (waiting.Count > 0)
        {
            INamedTypeSymbol next = waiting.Dequeue();
            if (host.GetMembers().Any(member => isFor(member, next)))
            {
                own.Add(next.Name);
                if (!keepsOwn) continue;
            }

            structs.Add(StructReader.Read(next));
            foreach (INamedTypeSymbol part in StructReader.Parts(next, without).Where(seen.Add)) waiting.Enqueue(part);
        }

        return new HostModel(
            host.ContainingNamespace.ToDisplayString(), host.Name, new EquatableList<StructModel>(structs), new EquatableList<string>(own),
            new EquatableList<KindModel>([.. kinds.Select(KindReader.Read)]), new EquatableList<Finding>(findings));
    }
}
