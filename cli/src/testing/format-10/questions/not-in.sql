SELECT DISTINCT subject FROM sale o
WHERE bill NOT IN (SELECT bill FROM sale WHERE subject = o.subject AND paid)
