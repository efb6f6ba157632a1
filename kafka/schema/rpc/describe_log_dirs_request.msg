request DescribeLogDirsRequest key=35 valid=1-5 flexible=2+
  Topics []DescribableLogDirTopic 0+ null=0+
    Topic string 0+ key entity=topicName
    Partitions []int32 0+
  # Only Penstock has these tags. See docs/adr/0055-traffic.md.
  IncludeTraffic bool 2+ default=false tag=10000@2+ ignorable
  IncludeTrafficHistory bool 2+ default=false tag=10001@2+ ignorable
