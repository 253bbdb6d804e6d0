using dnlib.DotNet;
using dnlib.DotNet.Writer;

namespace Consul.Fast.Fuzz.Instrumentation;

/// <summary>Copies this program to a folder, and rewrites the product's assemblies there.</summary>
internal static class ProgramCopy
{
    private static readonly string[] Assemblies =
        ["Consul.Fast.Net", "Consul.Fast.Gossip", "Consul.Fast.Consensus", "Consul.Fast.Storage", "consul-fast"];

    /// <summary>Creates a copy with guards, whose stack traces have line numbers.</summary>
    public static void CreateGuarded(string folder)
    {
        foreach (string path in Copy(folder)) Rewrite(path, Sandbox.AddGuards);
        Sandbox.Mark(folder);
    }

    /// <summary>Creates a copy with guards and probes, unless the folder already has one of this build.</summary>
    public static ProbeTable CreateInstrumented(string folder)
    {
        string versionFile = Path.Combine(folder, "version");
        string version = string.Concat(Assemblies.Append(typeof(ProgramCopy).Assembly.GetName().Name)
            .Select(static name => Workspace.Hash(File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, name + ".dll")))));
        if (File.Exists(versionFile) && File.ReadAllText(versionFile) == version) return ProbeTable.Load(folder);

        var probes = new ProbeTable([]);
        foreach (string path in Copy(folder))
        {
            // SharpFuzz does not update the symbols.
            File.Delete(Path.ChangeExtension(path, "pdb"));
            SharpFuzz.Fuzzer.Instrument(path, static _ => true, SharpFuzz.Options.Value);
            Rewrite(path, module =>
            {
                Sandbox.AddGuards(module);
                probes.Add(module);
            });
        }

        probes.Save(folder);
        Sandbox.Mark(folder);
        File.WriteAllText(versionFile, version);
        return probes;
    }

    public static IEnumerable<MethodDef> GetMethods(ModuleDef module) =>
        module.GetTypes().SelectMany(static type => type.Methods).Where(static method => method.HasBody);

    /// <summary>Returns the paths of the product's assemblies.</summary>
    private static IEnumerable<string> Copy(string folder)
    {
        Workspace.Clear(folder);
        foreach (string file in Directory.EnumerateFiles(AppContext.BaseDirectory, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(folder, Path.GetRelativePath(AppContext.BaseDirectory, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }

        return Assemblies.Select(name => Path.Combine(folder, name + ".dll"));
    }

    private static void Rewrite(string path, Action<ModuleDef> change)
    {
        string symbols = Path.ChangeExtension(path, "pdb");
        using ModuleDefMD module = ModuleDefMD.Load(File.ReadAllBytes(path), new ModuleCreationOptions
        {
            PdbFileOrData = File.Exists(symbols) ? File.ReadAllBytes(symbols) : null,
            TryToLoadPdbFromDisk = false,
        });
        change(module);
        // Stack traces need only the line numbers, and dnlib cannot write the symbols of some local constants.
        foreach (MethodDef method in GetMethods(module)) method.Body.PdbMethod = null;
        module.Write(path, new ModuleWriterOptions(module) { WritePdb = module.PdbState is not null });
    }
}
