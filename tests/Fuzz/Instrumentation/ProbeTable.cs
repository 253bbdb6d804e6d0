using System.Text;
using System.Text.Json;
using dnlib.DotNet;
using dnlib.DotNet.Emit;

namespace Consul.Fast.Fuzz.Instrumentation;

/// <summary>The probes of one method, which have consecutive numbers.</summary>
/// <param name="Area">The method's namespace.</param>
/// <param name="Literals">The method's short strings, which an input may have to match.</param>
internal sealed record ProbedMethod(string Area, int First, int Count, string[] Literals);

/// <summary>
/// Gives each of SharpFuzz's probes its own counter. SharpFuzz hashes pairs of probes into 65,536 counters, which are too few for the
/// product, and all threads share its previous probe. The renumbered probes count basic blocks instead of edges.
/// </summary>
internal sealed record ProbeTable(List<ProbedMethod> Methods)
{
    private const string FileName = "probes.json";
    private const int LiteralLengthMax = 48;

    public int Count => Methods is [.., var last] ? last.First + last.Count : 0;

    public static ProbeTable Load(string folder) =>
        JsonSerializer.Deserialize<ProbeTable>(File.ReadAllBytes(Path.Combine(folder, FileName)))!;

    public void Save(string folder) => File.WriteAllBytes(Path.Combine(folder, FileName), JsonSerializer.SerializeToUtf8Bytes(this));

    /// <summary>Renumbers the probes of an instrumented assembly.</summary>
    public void Add(ModuleDef module)
    {
        foreach (MethodDef method in ProgramCopy.GetMethods(module))
        {
            TypeDef outermost = method.DeclaringType;
            while (outermost.DeclaringType is { } outer) outermost = outer;
            string[] literals = [.. method.Body.Instructions.Select(GetLiteral).OfType<string>().Distinct()];
            Methods.Add(new ProbedMethod(outermost.Namespace, Count, Renumber(method.Body, Count), literals));
        }
    }

    /// <summary>Turns <c>map[id ^ previous]++; previous = id / 2</c> into <c>map[number]++</c>, and returns the number of probes.</summary>
    private static int Renumber(CilBody body, int first)
    {
        body.SimplifyBranches();
        IList<Instruction> code = body.Instructions;
        int next = first;
        for (int i = 0; i < code.Count; i++)
        {
            if (code[i].Operand is not IField { Name.String: nameof(SharpFuzz.Common.Trace.PrevLocation) }) continue;
            bool isRead = code[i].OpCode == OpCodes.Ldsfld;
            if (!code[i - 1].IsLdcI4() || (isRead && code[i + 1].OpCode != OpCodes.Xor))
                throw new NotSupportedException("this version of SharpFuzz generates other probes");
            if (isRead) (code[i - 1].OpCode, code[i - 1].Operand) = (OpCodes.Ldc_I4, next++);
            foreach (Instruction unused in (Instruction[])[code[i], code[isRead ? i + 1 : i - 1]])
                (unused.OpCode, unused.Operand) = (OpCodes.Nop, null);
        }

        return next - first;
    }

    private static string? GetLiteral(Instruction instruction)
    {
        // A UTF-8 literal is the initial value of a field.
        string? text = instruction.Operand is FieldDef { InitialValue: [.. var utf8, 0] }
            ? Encoding.Latin1.GetString(utf8) : instruction.Operand as string;
        return text is { Length: > 0 and <= LiteralLengthMax } && !text.AsSpan().ContainsAnyExceptInRange('!', '~') ? text : null;
    }
}
