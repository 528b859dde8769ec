SELECT DISTINCT subject FROM retail.purchase WHERE product_group = 'tea'
