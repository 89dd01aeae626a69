using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;

namespace ActorBroker.Tests.Unit.Journal.Segments;

/// <summary>The number of open files does not depend on the number of logs.</summary>
public sealed class OpenFilesTests : IDisposable
{
    private const int MaxIdle = 3;

    private readonly string _folder = Directory.CreateTempSubdirectory("open-").FullName;
    private readonly OpenFiles _open = new(MaxIdle);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Idle_files_above_the_maximum_are_closed_and_opened_again_when_used()
    {
        var files = Make(20);
        for (var round = 0; round < 3; round++)
            foreach (var file in files)
            {
                file.Acquire().Write([(byte)round], round);
                file.Release();
                Assert.InRange(_open.Count, 1, MaxIdle + 1);
            }
        Assert.All(files, file => Assert.Equal([0, 1, 2], WholeFile.Read(PhysicalFileSystem.Instance, file.Path)));
    }

    [Fact]
    public void Files_in_use_stay_open()
    {
        var files = Make(20);
        var opened = files.Select(file => file.Acquire()).ToArray();
        Assert.Equal(20, _open.Count);
        Assert.All(opened, file => file.Write("x"u8, 0));
        foreach (var file in files) file.Release();
        foreach (var file in Make(20, "later"))
        {
            file.Acquire();
            file.Release();
        }
        Assert.InRange(_open.Count, 1, MaxIdle + 1);
    }

    [Fact]
    public void A_disposed_file_is_closed_by_its_last_user()
    {
        var file = Make(1)[0];
        var opened = file.Acquire();
        file.Dispose();
        opened.Write("x"u8, 0);
        Assert.Equal(1, _open.Count);
        file.Release();
        Assert.Equal(0, _open.Count);
    }

    private SharedFile[] Make(int count, string name = "file") => [.. Enumerable.Range(0, count).Select(i =>
        new SharedFile(PhysicalFileSystem.Instance, Path.Combine(_folder, $"{name}-{i}"), _open) { Mode = LogFileMode.OpenOrCreate })];
}
