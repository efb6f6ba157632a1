response DescribeLogDirsResponse key=35 valid=1-5 flexible=2+
  ThrottleTimeMs int32 0+
  ErrorCode int16 3+ ignorable
  Results []DescribeLogDirsResult 0+
    ErrorCode int16 0+
    LogDir string 0+
    Topics []DescribeLogDirsTopic 0+
      Name string 0+ entity=topicName
      Partitions []DescribeLogDirsPartition 0+
        PartitionIndex int32 0+
        PartitionSize int64 0+
        OffsetLag int64 0+
        IsFutureKey bool 0+
    TotalBytes int64 4+ default=-1 ignorable
    UsableBytes int64 4+ default=-1 ignorable
    IsCordoned bool 5+ default=false ignorable
  # Only Penstock has this tag. See docs/adr/0055-traffic.md.
  Traffic BrokerTraffic 2+ tag=10000@2+ ignorable
    TimeMs int64 2+ default=-1
    CountingSinceMs int64 2+
    IntervalMs int32 2+
    HistoryEndMs int64 2+
    HasFlows bool 2+
    Flows []TrafficFlow 2+
      FollowerId int32 2+ default=-1
      Zone int8 2+
      BytesIn float64 2+
      BytesOut float64 2+
      Requests float64 2+
    Clients []ClientTraffic 2+
      Principal string 2+
      ClientId string 2+
      BytesIn float64 2+
      BytesOut float64 2+
      Requests float64 2+
      CrossZoneBytes float64 2+
    Topics []TopicTraffic 2+
      Name string 2+ entity=topicName
      TopicId uuid 2+
      LastWriteMs int64 2+ default=-1
      LastReadMs int64 2+ default=-1
      ObservedSinceMs int64 2+ default=-1
      Partitions []PartitionTraffic 2+
        PartitionIndex int32 2+
        BytesIn float64 2+
        BytesOut float64 2+
        Requests float64 2+
        CrossZoneBytes float64 2+
        BytesInHistory []int64 2+
        LeaderBytesOutHistory []int64 2+
        ZoneBytesOutHistory []int64 2+
