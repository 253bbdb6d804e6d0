using Consul.Fast.Fuzz.Mutation;
using Consul.Fast.Fuzz.Targets;

namespace Consul.Fast.Fuzz.Engine;

/// <summary>The inputs of one target that a worker mutates: the seeds, and what any worker has added.</summary>
internal sealed class Corpus
{
    private readonly string _folder;
    private readonly HashSet<string> _names = [];

    public Corpus(FuzzTarget target)
    {
        _folder = Workspace.Folder(Workspace.Corpus, target.Name);
        foreach (byte[] seed in ReadSeeds(target)) Remember(Workspace.Hash(seed), seed);
    }

    public Mutator Mutator { get; } = new(new Random());

    /// <summary>
    /// Queues the seeds, the corpus and the findings of earlier runs. The inputs that still reach new code form the new corpus, and the
    /// inputs that still fail are reported again.
    /// </summary>
    public static void Requeue(FuzzTarget target)
    {
        string queue = Workspace.Folder(Workspace.Queue, target.Name);
        string earlier = Workspace.Folder(Workspace.EarlierFindings, target.Name);
        foreach (byte[] seed in ReadSeeds(target)) File.WriteAllBytes(Path.Combine(queue, Workspace.Hash(seed)), seed);
        foreach (FileInfo file in List(Workspace.Corpus)) file.MoveTo(Path.Combine(queue, file.Name), overwrite: true);
        foreach (FileInfo file in List(Workspace.Findings))
        {
            if (file is { Extension: "", Length: <= Mutator.LengthMax }) file.CopyTo(Path.Combine(queue, file.Name), overwrite: true);
            file.MoveTo(Path.Combine(earlier, file.Name), overwrite: true);
        }

        FileInfo[] List(string root) => new DirectoryInfo(Workspace.Folder(root, target.Name)).GetFiles();
    }

    /// <summary>Takes the queued inputs, the shortest first. Each runs only once, even if it crashes its worker.</summary>
    public static IEnumerable<byte[]> Dequeue(string target, string workerFolder)
    {
        string taken = Path.Combine(workerFolder, "taken");
        FileInfo[] queued = new DirectoryInfo(Workspace.Folder(Workspace.Queue, target)).GetFiles();
        foreach (FileInfo file in queued.Where(static file => file.Exists).OrderBy(static file => file.Length))
        {
            try
            {
                file.MoveTo(taken, overwrite: true);
            }
            catch (FileNotFoundException)
            {
                // Another worker has taken it.
                continue;
            }

            yield return File.ReadAllBytes(taken);
        }
    }

    /// <summary>Reads the inputs that other workers have added.</summary>
    public void Refresh()
    {
        foreach (FileInfo file in new DirectoryInfo(_folder).GetFiles().Where(file => !_names.Contains(file.Name)))
            Remember(file.Name, File.ReadAllBytes(file.FullName));
    }

    public void Add(byte[] input)
    {
        string name = Workspace.Hash(input);
        Workspace.Write(Path.Combine(_folder, name), input);
        Remember(name, input);
    }

    private static IEnumerable<byte[]> ReadSeeds(FuzzTarget target) =>
        target.ReadSeeds().Where(static seed => seed.Length <= Mutator.LengthMax);

    private void Remember(string name, byte[] input)
    {
        if (_names.Add(name)) Mutator.AddInput(input);
    }
}
