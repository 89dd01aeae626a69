using ActorBroker.Journal.Files;

namespace ActorBroker.Tests.Unit.Journal.Files;

/// <summary>The file systems in memory behave like that of the operating system.</summary>
public sealed class FileSystemTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("files-").FullName;

    public static TheoryData<string> Kinds => ["physical", "memory", "faulty"];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Files_are_written_read_truncated_and_extended_at_positions(string kind)
    {
        var files = Make(kind);
        using var file = files.Open(In("a"), LogFileMode.OpenOrCreate);
        file.Write("hello"u8, 0);
        file.Write([" wide"u8.ToArray(), " world"u8.ToArray()], 5);
        Assert.Equal("hello wide world", Text(file));
        file.SetLength(4);
        Assert.Equal("hell", Text(file));
        file.SetLength(6);
        Assert.Equal("hell\0\0", Text(file));
        file.Write("x"u8, 40_000);
        Assert.Equal(40_001, file.LengthBytes);
        Assert.Equal(0, file.Read(new byte[10], 50_000));
        Assert.Equal(1, file.Read(new byte[10], 40_000));
        file.StartFlush();
        file.Flush();
        files.FlushDirectory(_folder);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void The_time_of_the_last_write_can_be_set(string kind)
    {
        const long Earlier = 1_700_000_000_000;
        var files = Make(kind);
        using (var file = files.Open(In("a"), LogFileMode.OpenOrCreate))
        {
            file.Write("hello"u8, 0);
            file.SetLastWrite(Earlier);
            file.Flush();
        }
        Assert.Equal(Earlier, Assert.Single(files.List(_folder)).LastWriteMs);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Deleting_empty_directories_keeps_one_with_content(string kind)
    {
        var files = Make(kind);
        files.CreateDirectory(In("empty"));
        files.CreateDirectory(Path.Combine(In("used"), "content"));
        files.DeleteEmptyDirectory(In("empty"));
        files.DeleteEmptyDirectory(In("used"));
        Assert.Equal(["used"], files.List(_folder).Select(entry => entry.Name));
    }

    [Theory]
    [InlineData(0, 600_001)]
    [InlineData(1, 10)]
    [InlineData(4095, 2)]
    [InlineData(4097, 300_000)]
    [InlineData(599_990, 100)]
    [InlineData(700_000, 100)]
    public void A_read_past_the_page_cache_needs_no_alignment(int position, int length)
    {
        var bytes = new byte[600_001];
        new Random(1).NextBytes(bytes);
        File.WriteAllBytes(In("a"), bytes);
        using var file = PhysicalFileSystem.Instance.Open(In("a"), LogFileMode.ReadUncached);
        var buffer = new byte[length];
        var count = file.Read(buffer, position);
        Assert.Equal(bytes.Skip(position).Take(length), buffer[..count]);
    }

    [Fact]
    public void A_file_in_memory_can_be_truncated_within_bytes_that_were_never_written()
    {
        using var file = new MemoryFile(TimeProvider.System);
        file.SetLength(14);
        file.SetLength(7);
        Assert.Equal(7, file.LengthBytes);
    }

    [Fact]
    public async Task A_folder_can_be_listed_while_its_files_are_removed()
    {
        var files = PhysicalFileSystem.Instance;
        File.WriteAllText(In("stays"), "");
        for (var i = 0; i < 3000; i++) File.WriteAllText(In($"{i}"), "");
        var removing = Task.Run(() =>
        {
            for (var i = 0; i < 3000; i++) File.Delete(In($"{i}"));
        });
        do Assert.Contains(files.List(_folder), file => file.Name == "stays");
        while (!removing.IsCompleted);
        await removing;
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void An_open_file_can_be_used_after_its_deletion(string kind)
    {
        var files = Make(kind);
        using var file = files.Open(In("a"), LogFileMode.CreateEmpty);
        file.Write("still here"u8, 0);
        files.Rename(In("a"), In("b"));
        Assert.False(files.FileExists(In("a")));
        files.DeleteFile(In("b"));
        Assert.False(files.FileExists(In("b")));
        files.DeleteFile(In("b"));
        Assert.Equal("still here", Text(file));
        Assert.Throws<FileNotFoundException>(() => files.Open(In("b"), LogFileMode.OpenExisting));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Folders_are_created_listed_renamed_and_removed(string kind)
    {
        var files = Make(kind);
        files.CreateDirectory(In("x/y"));
        files.Open(In("x/y/f"), LogFileMode.OpenOrCreate).Dispose();
        Assert.Throws<DirectoryNotFoundException>(() => files.Open(In("none/f"), LogFileMode.OpenOrCreate));
        Assert.Equal(["y"], files.List(In("x")).Select(entry => entry.Name));
        Assert.True(files.List(In("x"))[0].IsDirectory);
        files.RenameDirectory(In("x"), In("z"));
        Assert.True(files.FileExists(In("z/y/f")));
        Assert.False(files.DirectoryExists(In("x")));
        files.DeleteDirectory(In("z"));
        Assert.False(files.FileExists(In("z/y/f")));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_file_is_locked_by_one_process(string kind)
    {
        var files = Make(kind);
        var held = files.TryLock(In(".lock"));
        Assert.NotNull(held);
        Assert.Null(files.TryLock(In(".lock")));
        held.Dispose();
        using var again = files.TryLock(In(".lock"));
        Assert.NotNull(again);
    }

    [Fact]
    public void A_lock_is_unavailable_while_its_file_is_being_read()
    {
        var files = Make("physical");
        File.WriteAllBytes(In(".lock"), []);
        using (File.OpenRead(In(".lock")))
        {
            // On Unix, .NET readers take a shared lock of their own. On Windows, any reader conflicts, so the error must be retriable.
            if (OperatingSystem.IsWindows())
                Assert.Equal(LogStorageFailure.InUse, Assert.Throws<LogStorageException>(() => files.TryLock(In(".lock"))).Failure);
            else Assert.Null(files.TryLock(In(".lock")));
        }
        using var held = files.TryLock(In(".lock"));
        Assert.NotNull(held);
    }

    [Fact]
    public void A_power_cut_loses_unflushed_bytes_and_unflushed_names()
    {
        var files = (FaultyFileSystem)Make("faulty");
        files.FlushDirectory(Path.GetDirectoryName(_folder)!);
        files.WriteAll(In("kept"), "flushed"u8);
        using (var file = files.Open(In("kept"), LogFileMode.OpenExisting)) file.Write(" lost"u8, 7);
        using (var file = files.Open(In("nameless"), LogFileMode.CreateEmpty))
        {
            file.Write("flushed too"u8, 0);
            file.Flush();
        }
        files.CutPower();
        Assert.Equal("flushed"u8.ToArray(), files.ReadAll(In("kept")));
        Assert.False(files.FileExists(In("nameless")));
    }

    [Fact]
    public void After_a_power_cut_a_renamed_folder_does_not_have_its_old_name()
    {
        var files = (FaultyFileSystem)Make("faulty");
        files.CreateDirectory(In("old"));
        files.Open(In("old/file"), LogFileMode.CreateEmpty).Dispose();
        files.FlushDirectory(_folder);
        files.RenameDirectory(In("old"), In("new"));
        files.FlushDirectory(_folder);
        files.FlushDirectory(In("new"));
        files.CutPower();
        Assert.False(files.DirectoryExists(In("old")));
        Assert.True(files.FileExists(In("new/file")));
    }

    [Fact]
    public void Bytes_of_a_failed_flush_are_lost_although_a_later_flush_succeeds()
    {
        var files = (FaultyFileSystem)Make("faulty");
        files.WriteAll(In("file"), "kept"u8);
        using var file = files.Open(In("file"), LogFileMode.OpenExisting);
        file.Write(" lost"u8, 4);
        files.FailFlush = static _ => true;
        Assert.Throws<FailedFlushException>(file.Flush);
        files.FailFlush = null;
        Assert.Equal("kept lost", Text(file));
        file.Flush();
        files.FlushDirectory(Path.GetDirectoryName(_folder)!);
        files.CutPower();
        Assert.Equal("kept"u8.ToArray(), files.ReadAll(In("file")));
    }

    [Fact]
    public void A_replaced_disk_is_empty_and_the_others_keep_their_files()
    {
        var files = (FaultyFileSystem)Make("faulty");
        files.FlushDirectory(Path.GetDirectoryName(_folder)!);
        foreach (var disk in (string[])["one", "another"])
        {
            files.CreateDirectory(In(disk));
            files.FlushDirectory(_folder);
            files.WriteAll(In(disk + "/flushed"), "x"u8);
            files.Open(In(disk + "/not"), LogFileMode.CreateEmpty).Dispose();
        }
        files.Replace(In("one"));
        Assert.False(files.DirectoryExists(In("one")));
        files.CutPower(new Random(1));
        Assert.False(files.DirectoryExists(In("one")));
        Assert.True(files.FileExists(In("another/flushed")));
    }

    private ILogFileSystem Make(string kind)
    {
        ILogFileSystem files = kind switch
        {
            "physical" => PhysicalFileSystem.Instance,
            "memory" => new InMemoryFileSystem(TimeProvider.System),
            _ => new FaultyFileSystem(TimeProvider.System),
        };
        files.CreateDirectory(_folder);
        return files;
    }

    private string In(string name) => Path.Combine(_folder, name);

    private static string Text(ILogFile file)
    {
        var bytes = new byte[file.LengthBytes];
        Assert.Equal(bytes.Length, file.Read(bytes, 0));
        return System.Text.Encoding.ASCII.GetString(bytes);
    }
}
